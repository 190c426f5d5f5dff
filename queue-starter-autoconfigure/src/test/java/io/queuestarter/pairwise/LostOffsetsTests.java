package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.names.ReportPartitions;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The offsets of the group are deleted, reset or left behind, while its side and schedule
 * topics hold copies.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class LostOffsetsTests {

	private static final TopicPartition FIRST = new TopicPartition(World.TOPIC, 0);

	private static final String SCHEDULE = World.SIDE + "-scheduled";

	private static final TopicPartition SAMPLES = new TopicPartition(World.REPORTS, ReportPartitions.SAMPLES);

	private World world;

	@ParameterizedTest
	@ValueSource(ints = { 1, 2 })
	@Variant(of = "recordThatBecameDueWhileNoInstanceRanIsNotSkipped")
	void finishedCopiesAreSkippedWithTheirSourceAndWaitingOnesRunOnce(int instances) {
		start(instances);
		List<Trip> retried = this.world.send(4, (trip, number) -> trip.retryAfter = 200_000);
		this.world.send(30, (trip, number) -> trip.due = 10_000 + 9_000 * number);
		List<Trip> flood = flood();
		this.world.run(60_000);
		assertThat(flood).allMatch(Trip::isFinished);
		assertThat(this.world.kafka.records(World.SIDE)).hasSizeGreaterThan(1_000);

		try (LogLines log = LogLines.of("io.queuestarter.internal.engine.consumer.rebalance", Level.WARN)) {
			this.world.faults.loseOffsets(OffsetReset.EXPLICIT_LATEST);
			this.world.finish(300_000);

			assertThat(log.texts(Level.WARN)).singleElement()
				.asString()
				.containsPattern("skips \\d{4} copies")
				.contains("still run: 28");
		}
		assertThat(this.world.trips).allMatch((trip) -> trip.starts.size() == (retried.contains(trip) ? 2 : 1));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void waitingRetryIsNotSkippedByAClockThatIsAheadAtTheStart(boolean hasReports) {
		this.world = (hasReports ? new Setup().withReports() : new Setup()).start();
		List<Trip> waiting = this.world.send(4, (trip, number) -> trip.retryAfter = 200_000);
		this.world.run(20_000);

		this.world.faults.loseOffsets(OffsetReset.EXPLICIT_LATEST);
		this.world.kafka.refuses = World.REPORTS::equals;
		this.world.isWatched = false;
		this.world.faults.setClock(this.world.instances.get(0), 600_000);
		this.world.finish(300_000);

		assertThat(waiting).allMatch((trip) -> trip.successes == 1);
	}

	/** The instance writes its reports while it waits for its partitions. */
	@Test
	void reportOfAStartingInstanceSkipsNoRetryThatBecameDueWhileNoneRan() {
		start(1);
		List<Trip> waiting = this.world.send(4, (trip, number) -> trip.retryAfter = 200_000);
		this.world.run(20_000);

		this.world.faults.restart(OffsetReset.EXPLICIT_LATEST, () -> {
			this.world.kafka.commits.clear();
			this.world.clock.advance(Duration.ofDays(3));
		});
		this.world.instances.get(0).member.isBroken = true;
		this.world.run(15_000);
		assertThat(this.world.kafka.commits).isEmpty();
		this.world.instances.get(0).member.isBroken = false;
		this.world.run(20_000);

		assertThat(waiting).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void reportOfAGroupThatWorksAgainSkipsNoRetryThatBecameDueWhileNoneRan() {
		start(1);
		List<Trip> waiting = this.world.send(4, (trip, number) -> trip.retryAfter = 200_000);
		this.world.run(20_000);

		this.world.faults.restart(OffsetReset.EXPLICIT_LATEST, () -> {
			this.world.kafka.commits.clear();
			this.world.clock.advance(Duration.ofDays(3));
			this.world.kafka.create("other", 1);
			this.world.kafka.commits.put(new TopicPartition("other", 0), new OffsetAndMetadata(0));
			ConsumerRecord<byte[], byte[]> sample = this.world.kafka.log(SAMPLES).get(0);
			this.world.kafka
				.append(new ProducerRecord<>(SAMPLES.topic(), SAMPLES.partition(), sample.key(), sample.value()));
		});
		this.world.run(20_000);

		assertThat(waiting).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void recordThatBecameDueInAShortStopIsNotSkipped(boolean hasReports) {
		this.world = (hasReports ? new Setup().withReports() : new Setup()).start();
		this.world.isWatched = false;
		List<Trip> waiting = this.world.send(4, (trip, number) -> trip.due = 10_000);
		this.world.run(2_000);
		this.world.runUntil(5_000, () -> copies().count() == 4);
		assertThat(copies()).hasSize(4).noneMatch(Trip::isFinished);

		this.world.faults.restart(OffsetReset.EXPLICIT_LATEST, () -> {
			this.world.kafka.commits.clear();
			this.world.clock.advance(Duration.ofSeconds(30));
		});
		this.world.run(20_000);

		assertThat(waiting).allMatch((trip) -> trip.successes == 1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "latest", "by_duration:PT30S" })
	void finishedRetryIsNotRepeatedAfterAQuickRestart(String reset) {
		start(1);
		List<Trip> finished = this.world.send(4, (trip, number) -> trip.retryAfter = 60_000);
		this.world.finish(70_000);

		this.world.faults.loseOffsets(OffsetReset.of(reset));
		this.world.run(20_000);

		assertThat(finished).allMatch((trip) -> trip.successes == 1);
	}

	@Test
	void recordThatBecameDueWhileNoInstanceRanIsNotSkipped() {
		start(1);
		this.world.send(5, (trip, number) -> trip.due = 120_000);
		this.world.run(60_000);

		this.world.faults.restart(OffsetReset.EXPLICIT_LATEST, () -> {
			this.world.kafka.commits.clear();
			this.world.clock.advance(Duration.ofDays(3));
		});

		this.world.finish(20_000);
		assertThat(this.world.started).hasSize(5);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void noCopyIsSkippedWithoutAnExplicitLatest(boolean isAdopted) {
		OffsetReset reset = isAdopted ? OffsetReset.DEFAULT_LATEST : OffsetReset.BY_CLIENT;
		startWithMovedFlood();

		this.world.faults.loseOffsets(reset);

		assertThatAllCopiesRun();
	}

	@ParameterizedTest
	@ValueSource(strings = { World.TOPIC, World.SIDE })
	void noCopyIsSkippedWhileAnyCommitIsLeft(String topic) {
		startWithMovedFlood();

		this.world.faults.restart(OffsetReset.EXPLICIT_LATEST,
				() -> this.world.kafka.commits.keySet().retainAll(Set.of(new TopicPartition(topic, 1))));

		assertThatAllCopiesRun();
	}

	@Test
	void noCopyIsWrittenBeforeTheFirstCommit() {
		start(1);
		this.world.faults.loseOffsets(OffsetReset.EXPLICIT_LATEST);
		this.world.run(100);

		this.world.send(5, (trip, number) -> trip.due = 60_000);
		this.world.runUntil(5_000, () -> !this.world.kafka.isEmpty(SCHEDULE));

		assertThat(this.world.kafka.records(SCHEDULE)).isNotEmpty();
		assertThat(this.world.kafka.commits).containsKey(FIRST);
	}

	@ParameterizedTest
	@CsvSource({ "latest, 0, lies beyond the end", ", 0, lies beyond the end", "earliest, 100, no longer reaches",
			"by_duration:PT1S, 100, no longer reaches" })
	void commitBeyondTheEndFollowsTheOffsetReset(String value, int repeated, String warning) {
		OffsetReset reset = (value != null) ? OffsetReset.of(value) : OffsetReset.DEFAULT_LATEST;
		start(1);
		this.world.send(100, (trip, number) -> trip.partition = 0);
		this.world.finish(10_000);

		try (LogLines log = LogLines.of("io.queuestarter.internal.engine.consumer", Level.WARN)) {
			this.world.trips.forEach((trip) -> trip.causesToRepeat++);
			this.world.faults.restart(reset, () -> this.world.kafka.commits.put(FIRST, new OffsetAndMetadata(110)));
			this.world.run(2_000);
			this.world.send(3, (trip, number) -> trip.partition = 0);
			this.world.finish(10_000);

			assertThat(log.texts(Level.WARN)).singleElement().asString().contains(warning, "110");
		}
		assertThat(this.world.started).hasSize(103 + repeated);
	}

	@Test
	void findingCountsTheMovedRecordsThatAResetHasNotDropped() {
		startWithMovedFlood();
		this.world.operator.pause("");
		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> this.world.run(1_000));
		this.world.run(5_000);
		assertThat(findings()).isEmpty();

		this.world.faults.restart(OffsetReset.BY_CLIENT, () -> this.world.kafka.commits.putAll(endsOf(World.TOPIC)));
		this.world.run(5_000);

		assertThat(findings()).singleElement()
			.asString()
			.startsWith("SOURCE_RESET " + copies().filter((trip) -> !trip.isFinished()).count() + " moved records")
			.endsWith("--reset-offsets --to-latest --execute --group billing --topic " + World.SIDE);
		this.world.join();
		this.world.run(35_000);
		assertThat(this.world.instances.stream()
			.flatMap((instance) -> instance.queue.findings().all().stream())
			.mapToLong((finding) -> Long.parseLong(finding.text().split(" ")[0]))
			.sum()).as("on two instances").isEqualTo(copies().filter((trip) -> !trip.isFinished()).count());
		this.world.operator.resume("");
		this.world.run(120_000);
		assertThat(findings()).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "true, has no member", "false, is deleted or hidden" })
	void findingCountsTheScheduledRecordsOfARenamedGroup(boolean isVisible, String state) {
		start(1);
		this.world.send(15, (trip, number) -> trip.due = (number < 5) ? 20_000 : 600_000);
		this.world.run(200_000);

		this.world.faults.restart(OffsetReset.EXPLICIT_LATEST, () -> {
			Stream.of(World.SIDE, SCHEDULE)
				.flatMap((topic) -> this.world.kafka.records(topic).stream())
				.forEach((copy) -> copy.headers().add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, Broker.bytes("old")));
			this.world.kafka.groups.put(isVisible ? "old" : "other", new HashMap<>(this.world.kafka.commits));
			this.world.kafka.commits.clear();
		});
		this.world.run(5_000);

		assertThat(findings()).singleElement()
			.asString()
			.startsWith("GROUP_STOPPED 10 records wait for group 'old', which " + state);
		assertThat(this.world.instances.get(0).summary().verdict().text()).contains("10 records wait");
		this.world.kafka.groups.put("old", endsOf(SCHEDULE));
		this.world.run(60_000);
		assertThat(findings()).isEmpty();
	}

	private void start(int instances) {
		this.world = new Setup().withReports()
			.on(instances, 2)
			.with("dispatch.tenant-header", "tenant")
			.with("dispatch.max-in-flight", 20)
			.start();
		this.world.isWatched = false;
		this.world.run(1_000);
	}

	private List<Trip> flood() {
		return this.world.send(3_000, (trip, number) -> trip.millis = 200);
	}

	private void startWithMovedFlood() {
		start(1);
		flood();
		this.world.run(8_000);
		assertThat(copies().filter((trip) -> !trip.isFinished())).hasSizeGreaterThan(1_000);
		// concepts/commits.md, row "offsets are lost or reset".
		this.world.trips.forEach((trip) -> trip.causesToRepeat += 2);
	}

	private Stream<Trip> copies() {
		return this.world.kafka.records(World.SIDE).stream().map((copy) -> this.world.tripOf(copy.value()));
	}

	private void assertThatAllCopiesRun() {
		this.world.runUntil(180_000, () -> this.world.kafka.lag() == 0);
		assertThat(copies()).allMatch(Trip::isFinished);
	}

	private Map<TopicPartition, OffsetAndMetadata> endsOf(String topic) {
		return this.world.kafka.partitions(topic)
			.stream()
			.collect(Collectors.toMap(Function.identity(),
					(partition) -> new OffsetAndMetadata(this.world.kafka.log(partition).size())));
	}

	private List<String> findings() {
		return this.world.instances.get(0).queue.findings()
			.all()
			.stream()
			.map((finding) -> finding.kind() + " " + finding.text())
			.toList();
	}

}
