package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Neither compaction nor retention takes the copies in the topics that a queue writes to.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class WrittenTopicTests {

	private static final String LETTERS = "trips-dlq";

	private static final String SCHEDULE = World.SIDE + "-scheduled";

	private static final long MINUTE = 60_000;

	private static final long DAY = Duration.ofDays(1).toMillis();

	private World world;

	@ParameterizedTest
	@CsvSource({ "compact, unordered", "'compact,delete', key" })
	void noLetterGoesToACompactedTopicUntilItIsRepaired(String policy, String ordering) {
		prepare(new Setup().with("ordering", ordering).with("retry.max-attempts", 1), LETTERS,
				Map.of("cleanup.policy", policy));
		List<Trip> bad = sendBad(20);
		List<Trip> good = this.world.send(20, (trip, number) -> trip.key = "good");

		this.world.join();
		this.world.run(MINUTE);

		assertThat(this.world.kafka.records(LETTERS)).isEmpty();
		assertThat(good).allMatch(Trip::isFinished);
		assertThat(this.world.kafka.commits.get(bad.get(0).source()).offset()).isZero();
		assertThat(findings()).singleElement()
			.asString()
			.startsWith("TOPIC_UNUSABLE trips-dlq")
			.contains("--entity-name trips-dlq --add-config cleanup.policy=delete,retention.bytes=-1,retention.ms=-1");

		this.world.kafka.configs.put(LETTERS, Map.of("retention.ms", "-1"));
		this.world.finish(MINUTE);
		this.world.run(10_000);
		assertThat(this.world.kafka.records(LETTERS)).hasSize(20);
		assertThat(findings()).isEmpty();
	}

	@Test
	void noLetterFollowsOnceTheTopicHasBecomeCompacted() {
		prepare(new Setup(), LETTERS, Map.of());
		this.world.join();
		sendBad(1);
		this.world.finish(MINUTE);

		this.world.kafka.configs.put(LETTERS, Map.of("cleanup.policy", "compact"));
		this.world.run(2_000);
		sendBad(5);
		this.world.run(MINUTE);

		assertThat(this.world.kafka.records(LETTERS)).hasSize(1);
		assertThat(findings()).singleElement().asString().startsWith("TOPIC_UNUSABLE trips-dlq");
	}

	@ParameterizedTest
	@ValueSource(strings = { World.SIDE, SCHEDULE })
	void waitingRecordsRunWithoutACopyInACompactedTopic(String topic) {
		prepare(new Setup(), topic, Map.of("cleanup.policy", "compact"));
		this.world.join();
		List<Trip> scheduled = this.world.send(3, (trip, number) -> trip.due = MINUTE);
		this.world.send(3, (trip, number) -> trip.retryAfter = 2 * MINUTE);

		this.world.finish(4 * MINUTE);

		assertThat(this.world.kafka.records(topic)).isEmpty();
		assertThat(this.world.trips).allMatch((trip) -> trip.successes == 1);
		assertThat(scheduled).allMatch((trip) -> trip.processed >= MINUTE);
		assertThat(findings()).anyMatch((finding) -> finding.startsWith("TOPIC_UNUSABLE " + topic + " "));
	}

	@Test
	void lettersAreWrittenIfTheSettingsMayNotBeRead() {
		prepare(new Setup(), LETTERS, Map.of());
		this.world.kafka.grants.put(LETTERS, Set.of(AclOperation.READ, AclOperation.WRITE));
		sendBad(3);

		this.world.join();
		this.world.run(5_000);

		assertThat(this.world.kafka.records(LETTERS)).hasSize(3);
	}

	@Test
	void lettersWaitOnlyAMinuteForSettingsThatCannotBeRead() {
		prepare(new Setup(), LETTERS, Map.of());
		this.world.kafka.configError = Errors.UNKNOWN_SERVER_ERROR;
		sendBad(3);

		this.world.join();
		this.world.run(50_000);
		assertThat(this.world.kafka.records(LETTERS)).isEmpty();

		this.world.run(MINUTE);
		assertThat(this.world.kafka.records(LETTERS)).hasSize(3);
	}

	@ParameterizedTest
	@CsvSource({ "604800000, -1, 5, false", "604800000, -1, 6, true", "-1, -1, 400, false", "-1, 1000000, 0, false",
			"-1, 120000, 0, true" })
	void findingWarnsBeforeAnExistingTopicDeletesAnUnresolvedLetter(String millis, String bytes, int days,
			boolean warns) {
		prepare(new Setup().withReports(), LETTERS, Map.of("retention.ms", millis, "retention.bytes", bytes));
		this.world.kafka.configs.put(World.TOPIC, Map.of("retention.bytes", "1000"));
		this.world.kafka.onAppend = (record) -> {
		};
		for (int count = 0; count < 10; count++) {
			this.world.kafka.append(new ProducerRecord<>(LETTERS, 0, this.world.now().toEpochMilli() - days * DAY, null,
					new byte[10_000]));
		}

		this.world.join();
		this.world.run(35_000);

		assertThat(findings()).hasSize(warns ? 1 : 0)
			.allMatch((finding) -> finding.startsWith("LETTERS_EXPIRING trips-dlq")
					&& finding.contains("retention.bytes=-1,retention.ms=-1")
					&& finding.contains("delete.retention.ms=604800451") == !millis.equals("-1"));
		this.world.kafka.configs.put(LETTERS, Map.of("retention.ms", "-1"));
		this.world.run(MINUTE + 5_000);
		assertThat(findings()).isEmpty();
	}

	@ParameterizedTest
	@MethodSource("longStops")
	void scheduledRecordsOutliveALongStopAndRunOnce(OffsetReset reset, int days) {
		prepare(new Setup(), LETTERS, Map.of());
		this.world.join();
		List<Trip> finished = this.world.send(3, (trip, number) -> trip.due = MINUTE);
		List<Trip> waiting = this.world.send(3, (trip, number) -> trip.due = 29 * DAY);
		this.world.run(2 * MINUTE);
		stopFor(reset, Duration.ofHours(12));
		this.world.run(MINUTE);

		stopFor(reset, Duration.ofDays(days));
		this.world.run(MINUTE);
		assertThat(waiting).allMatch((trip) -> trip.starts.size() == ((days > 29) ? 1 : 0));
		this.world.faults.restart(reset, () -> this.world.clock.advance(Duration.ofDays(Math.max(0, 29 - days))));
		this.world.run(MINUTE);

		assertThat(waiting).allMatch((trip) -> trip.successes == 1);
		assertThat(finished).allMatch((trip) -> trip.successes == 1);
	}

	static Stream<Arguments> longStops() {
		return Stream.of(Arguments.of(OffsetReset.BY_CLIENT, 8), Arguments.of(OffsetReset.BY_CLIENT, 35),
				Arguments.of(OffsetReset.DEFAULT_LATEST, 8), Arguments.of(OffsetReset.EXPLICIT_LATEST, 35));
	}

	/**
	 * The groups of several lanes share their topics, and one of them may be stopped. Or
	 * another member has started first, and has not committed yet.
	 */
	@ParameterizedTest
	@CsvSource({ "earliest, true", "latest, true", "earliest, false" })
	void copyAfterTheStopDoesNotShowThatAScheduledRecordHasRun(String reset, boolean isOfOtherGroup) {
		prepare(new Setup(), LETTERS, Map.of());
		this.world.join();
		List<Trip> finished = this.world.send(3, (trip, number) -> trip.due = MINUTE);
		List<Trip> waiting = this.world.send(3, (trip, number) -> trip.due = DAY);
		this.world.run(2 * MINUTE);
		stopFor(OffsetReset.of(reset), Duration.ofHours(23));
		this.world.run(MINUTE);

		this.world.kafka.onAppend = (record) -> {
		};
		ConsumerRecord<byte[], byte[]> old = this.world.kafka.records(SCHEDULE).get(0);
		ProducerRecord<byte[], byte[]> copy = new ProducerRecord<>(SCHEDULE, old.partition(), old.key(), old.value(),
				List.of(old.headers().toArray()));
		if (isOfOtherGroup) {
			copy.headers().add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, "canary".getBytes(StandardCharsets.UTF_8));
		}
		stopFor(OffsetReset.of(reset), Duration.ofDays(10), () -> this.world.kafka.append(copy));
		this.world.run(MINUTE);

		assertThat(waiting).allMatch((trip) -> trip.successes == 1);
		assertThat(finished).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@CsvSource({ "-scheduled, retention.ms, 604800000, 3196800000", "-scheduled, retention.bytes, 1000000, -1",
			"'', retention.ms, 86400000, 604800000" })
	void existingTopicThatCanDeleteAWaitingCopyIsReported(String suffix, String name, String value, String wanted) {
		prepare(new Setup(), World.SIDE + suffix, Map.of(name, value));
		this.world.kafka.configs.put(World.TOPIC, Map.of("retention.ms", "3600000", "retention.bytes", "1000"));

		this.world.join();
		this.world.run(5_000);

		assertThat(findings()).singleElement()
			.asString()
			.startsWith("TOPIC_WEAK " + World.SIDE + suffix)
			.contains(name + " is " + value + " instead of " + wanted);
	}

	/** Creates a world without an instance, and a topic in it. */
	private void prepare(Setup setup, String topic, Map<String, String> settings) {
		this.world = setup.on(0, 1).start();
		this.world.isWatched = false;
		this.world.kafka.create(topic, topic.equals(SCHEDULE) ? 8 : 1);
		this.world.kafka.configs.put(topic, settings);
	}

	private List<Trip> sendBad(int count) {
		return this.world.send(count, (trip, number) -> {
			trip.key = "card" + number % 2;
			trip.isUnreadable = true;
		});
	}

	private void stopFor(OffsetReset reset, Duration time) {
		stopFor(reset, time, () -> {
		});
	}

	/** Meanwhile, Kafka applies the retention of topics and offsets. */
	private void stopFor(OffsetReset reset, Duration time, Runnable atItsEnd) {
		FakeKafka kafka = this.world.kafka;
		this.world.faults.restart(reset, () -> {
			this.world.clock.advance(time);
			if (time.toDays() >= 7) {
				kafka.groups.values().forEach(Map::clear);
			}
			for (String topic : kafka.ids.keySet()) {
				long retention = Long
					.parseLong(kafka.configs.getOrDefault(topic, Map.of()).getOrDefault("retention.ms", "604800000"));
				kafka.records(topic)
					.stream()
					.filter((record) -> retention >= 0
							&& record.timestamp() + retention < this.world.now().toEpochMilli())
					.forEach(kafka.removed::add);
			}
			atItsEnd.run();
		});
	}

	private List<String> findings() {
		List<Finding> all = this.world.instances.get(0).queue.findings().all();
		return all.stream().map((finding) -> finding.kind() + " " + finding.topic() + " " + finding.text()).toList();
	}

}
