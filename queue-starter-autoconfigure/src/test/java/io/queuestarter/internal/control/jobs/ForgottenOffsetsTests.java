package io.queuestarter.internal.control.jobs;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** Resolved letters stay so after Kafka has forgotten the offsets of stopped groups. */
@Tag("broker")
class ForgottenOffsetsTests {

	private static final String MAIN = "neitherAMergeNorTheListenerGetsAResolvedLetterAgain";

	private final String topic = Broker.newTopic("forgotten", 1);

	private final String letters = this.topic + "-dlq";

	@Test
	void neitherAMergeNorTheListenerGetsAResolvedLetterAgain() {
		try (QueueApp app = app(Alerts.class).start()) {
			deadLetter(5);
			QueueApp.eventually().until(() -> app.bean(Alerts.class).values.size() == 5);
			Charges.repair(app);
			Http.actuator(app).runJob(Charges.ID, Map.of("action", "merge", "offsets", "0@0,0@3"));
			Http.actuator(app).runJob(Charges.ID, Map.of("action", "purge", "offsets", "0@2", "confirm", this.letters));
		}
		forget(".dlq", ".letters");

		try (QueueApp app = app(Alerts.class).start()) {
			Charges.repair(app);
			QueueApp.eventually()
				.until(() -> Broker.committedSum(this.topic + ".letters", this.letters) == DeadLetter
					.count(this.letters));

			assertThat(app.bean(Alerts.class).values).containsExactlyInAnyOrder("bad1", "bad4");
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(2);
			assertThat(Charges.handled(app)).containsExactlyInAnyOrder("bad1", "bad4");
		}
	}

	@Test
	@Variant(of = MAIN)
	void commitOfAnEarlierReleaseGetsOneBackup() {
		Broker.createTopic(this.letters, 1, Map.of());
		LetterDesk.write(Map.of("bootstrap.servers", Broker.bootstrap()), this.topic, 5, (number) -> "Declined");
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(this.topic + ".dlq",
					Map.of(new TopicPartition(this.letters, 0),
							new ResolvedCommit(3, OffsetRanges.EMPTY, null, PartitionStamp.NONE)
								.write(new AckedSetCodec(), AckedSetCodec.MAX_LENGTH)
								.orElseThrow()))
			.all());
		for (int start = 0; start < 2; start++) {
			try (QueueApp app = app().start()) {
				QueueApp.eventually().until(() -> DeadLetter.count(this.letters) == 6);
				app.bean(DeadLetterWatch.class).count();
			}
		}
		assertThat(DeadLetter.count(this.letters)).isEqualTo(6);
		forget(".dlq");

		try (QueueApp app = app().start()) {
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(2);
		}
	}

	@Test
	@Variant(of = MAIN)
	void mirroredBackupHidesNoLetter() {
		try (QueueApp app = app().start()) {
			deadLetter(3);
			Http.actuator(app).runJob(Charges.ID, Map.of("action", "purge", "offsets", "0@0", "confirm", this.letters));
		}
		List<ConsumerRecord<byte[], byte[]>> mirrored = Broker.records(this.letters).subList(1, 4);
		Broker.deleteTopic(this.letters);
		Broker.createTopic(this.letters, 1, Map.of());
		Broker.sendAll(mirrored.stream()
			.map((record) -> new ProducerRecord<>(this.letters, 0, record.key(), record.value(),
					(Iterable<Header>) record.headers())));

		try (QueueApp app = app().start()) {
			Charges.repair(app);

			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(2);
		}
	}

	private QueueApp.Builder app(Class<?>... further) {
		return Checkout
			.exposed(QueueApp.of(Stream.concat(Stream.of(Charges.class), Stream.of(further)).toArray(Class<?>[]::new)))
			.with("topic", this.topic);
	}

	private void deadLetter(int count) {
		for (int number = 0; number < count; number++) {
			Broker.send(this.topic, null, "bad" + number);
			DeadLetter.await(this.topic, number + 1);
		}
	}

	private void forget(String... suffixes) {
		QueueApp.eventually()
			.ignoreExceptions()
			.untilAsserted(() -> Broker.await(
					Broker.admin().deleteConsumerGroups(Stream.of(suffixes).map(this.topic::concat).toList()).all()));
	}

	static class Alerts {

		final List<String> values = new CopyOnWriteArrayList<>();

		@QueueDeadLetterListener(queue = Charges.ID)
		void alert(QueueDeadLetter letter, @Nullable String value) {
			this.values.add(value);
		}

	}

}
