package io.queuestarter.pairwise;

import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The topics in which copies wait are deleted, or are not on a mirror. */
@ExtendWith(Quiet.class)
@Tag("slow")
@Tag("simulation")
class MissingCopiesTests {

	private static final String SCHEDULE = World.SIDE + "-scheduled";

	private final Setup setup = new Setup().withReports().on(2, 2);

	private final World world = this.setup.start();

	private final FakeKafka kafka = this.world.kafka;

	@BeforeEach
	void moveAndSchedule() {
		this.world.isWatched = false;
		sendWaiting();
		this.world.run(20_000);
	}

	@ParameterizedTest
	@Cases(value = World.SIDE + " " + SCHEDULE, variants = { World.SIDE, SCHEDULE })
	void findingLastsUntilTheTopicsAreCopied(String names) {
		List<String> topics = List.of(names.split(" "));
		List<ConsumerRecord<byte[], byte[]>> copies = topics.stream()
			.map(this.kafka::records)
			.flatMap(List::stream)
			.toList();
		failOver(() -> {
			topics.forEach(this.kafka::delete);
			// New copies must not hide the loss.
			sendWaiting();
		});
		assertMissing(topics);
		this.world.run(200_000);
		restart(() -> this.world.run(1_000));
		assertMissing(topics);

		copies.forEach((copy) -> this.kafka.append(new ProducerRecord<>(copy.topic(), copy.partition(),
				copy.timestamp(), copy.key(), copy.value(), copy.headers())));
		this.world.run(45_000);

		assertMissing(List.of());
		assertThat(this.world.trips).allMatch(Trip::isFinished);
	}

	@Test
	@Variant(of = "findingLastsUntilTheTopicsAreCopied")
	void recordsRunAfterAResetAndTheCommandEndsTheFindingButNoPause() {
		failOver(() -> {
			this.kafka.delete(World.SIDE);
			this.kafka.create(World.SIDE, 2);
		});
		assertMissing(List.of(World.SIDE));
		this.world.faults.expectEachCopyAgain((trip) -> true);
		restart(() -> this.kafka.partitions(World.TOPIC)
			.forEach((source) -> this.kafka.commits.put(source, new OffsetAndMetadata(0))));
		this.world.run(200_000);
		assertThat(this.world.trips).allMatch(Trip::isFinished);
		this.world.operator.pause("");

		dismiss();

		assertThat(this.world.instances).allMatch((instance) -> instance.commands.pauses().size() == 1);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void deletedTopicIsReportedUntilItIsDismissed(boolean isRunning) {
		if (isRunning) {
			this.kafka.delete(SCHEDULE);
			this.world.run(30_000);
		}
		else {
			restart(() -> this.kafka.delete(SCHEDULE));
		}
		assertMissing(List.of(SCHEDULE));

		dismiss();
	}

	/** Each new consumer logs a hundred lines. */
	@Test
	@Variant(of = "findingLastsUntilTheTopicsAreCopied")
	void repeatedSearchForTheCopiesCreatesNoConsumers() {
		failOver(() -> {
			this.kafka.delete(SCHEDULE);
			sendWaiting();
		});
		this.world.run(60_000);
		this.world.instances.forEach((instance) -> instance.clients.readers = 0);

		this.world.run(300_000);

		assertThat(this.world.instances).map((instance) -> instance.clients.readers).containsOnly(0);
		assertMissing(List.of(SCHEDULE));
	}

	@Test
	void completeMirrorIsNoFinding() {
		failOver(() -> this.world.run(1_000));
		assertMissing(List.of());
	}

	@Test
	@Variant(of = "copiesInTopicsOfAnEarlierNameAreNotMissed")
	void topicsWithoutWaitingCopiesAreNotMissed() {
		this.world.run(260_000);
		failOver(() -> List.of(World.SIDE, SCHEDULE).forEach(this.kafka::delete));
		assertMissing(List.of());
	}

	@Test
	void copiesInTopicsOfAnEarlierNameAreNotMissed() {
		this.world.deploy(this.setup.with("retry.side-topic", "{topic}-other-retry"));
		this.world.run(15_000);
		assertMissing(List.of());
	}

	private void sendWaiting() {
		this.world.send(4, (trip, number) -> trip.retryAfter = 180_000);
		this.world.send(4, (trip, number) -> trip.due = this.world.millis() + 180_000);
	}

	/** A mirror has other topic ids, commits without epochs, and no commands. */
	private void failOver(Runnable meanwhile) {
		restart(() -> {
			this.kafka.ids.replaceAll((topic, id) -> new Uuid(2, id.getLeastSignificantBits()));
			this.kafka.commits
				.replaceAll((partition, commit) -> new OffsetAndMetadata(commit.offset(), commit.metadata()));
			this.kafka.groups.remove("billing.control");
			this.world.faults.expectEachCopyAgain((trip) -> true);
			meanwhile.run();
		});
	}

	private void restart(Runnable meanwhile) {
		this.world.faults.restart(OffsetReset.BY_CLIENT, meanwhile);
		this.world.run(15_000);
	}

	private void dismiss() {
		assertThat(this.world.instances.get(0).queue.findings().all())
			.anyMatch((finding) -> finding.text().endsWith("--delete-offsets --group billing.control --topic trips:0"));
		this.kafka.groups.get("billing.control").remove(new TopicPartition(World.TOPIC, 0));
		this.world.run(65_000);
		assertMissing(List.of());
		restart(() -> this.world.run(1_000));
		assertMissing(List.of());
	}

	private void assertMissing(List<String> topics) {
		for (Instance instance : this.world.instances) {
			assertThat(instance.queue.findings().all()).map((finding) -> finding.kind() + " " + finding.topic())
				.containsExactlyInAnyOrderElementsOf(topics.stream().map("COPIES_MISSING "::concat).toList());
			if (!topics.isEmpty()) {
				assertThat(instance.summary().verdict().level()).isEqualTo(Verdict.Level.BAD);
			}
		}
	}

}
