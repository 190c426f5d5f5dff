package io.queuestarter.internal.actuate.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.kafka.annotation.KafkaListener;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** Letters that a merge must not run, or not on the instance that got the request. */
@Tag("broker")
class LeftOutLettersTests {

	private final String topic = Broker.newTopic("left-out", 1);

	private final String letters = this.topic + "-dlq";

	@Test
	void partlyCommittedLetterRunsOnlyIfItsOffsetIsNamed() {
		Broker.createTopic(this.letters, 1, Map.of());
		LetterDesk.write(Map.of("bootstrap.servers", Broker.bootstrap()), this.topic, 2,
				(number) -> (number == 0) ? QueuePartialCommitException.class.getName() : "Declined");
		try (QueueApp app = app(Charges.class).start()) {
			Http http = Http.actuator(app);

			assertThat(http.post("queuedlq/charges", Map.of("action", "merge")).at("/plan/skipped/partial_commit"))
				.isEqualTo("1");
			assertThat(http.post("queuedlq/charges", Map.of("action", "merge", "offsets", "0@0-99"))
				.at("/plan/skipped/partial_commit")).isEqualTo("1");
			assertThat(http.runJob("charges", Map.of("action", "merge", "confirm", this.letters))).isOne();
			assertThat(Charges.handled(app)).containsExactly("1");
			assertThat(http.runJob("charges", Map.of("action", "merge", "offsets", "0@0"))).isOne();
		}
	}

	@ParameterizedTest
	@Cases(value = "key", variants = "partition")
	void letterWaitsForAnEarlierOneOfItsKeyThatCanStillRun(String ordering) {
		try (QueueApp app = app(Rows.class).with("kafka-queue.listeners.rows.ordering", ordering).start()) {
			Http http = Http.actuator(app);
			Stream.of("a bad1", "a bad2", "b bad1", "b 2", "b bad3", "c bad1", "c bad2").forEach((change) -> {
				long offset = Broker.send(this.topic, change.split(" ")[0], change).offset();
				QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) > offset);
			});
			Rows rows = app.bean(Rows.class);
			rows.isRepaired = true;
			http.runJob("rows", Map.of("action", "purge", "offsets", "0@4", "confirm", this.letters));

			Http.Answer plan = http.post("queuedlq/rows", Map.of("action", "merge", "offsets", "0@1,0@3,0@5"));
			assertThat(Stream.of("toMove", "skipped/earlier_letter", "earlierLetters/0", "laterLetters/0")
				.map((field) -> plan.at("/plan/" + field)))
				.containsExactly("2", "1", this.letters + "-0@0", this.letters + "-0@1");
			assertThat(http.runJob("rows", Map.of("action", "merge", "offsets", "0@1,0@3,0@5"))).isEqualTo(2);
			assertThat(http.runJob("rows", Map.of("action", "merge", "contains", "a bad2"))).isZero();
			assertThat(http.runJob("rows", Map.of("action", "replay", "offsets", "0@1", "value", "a new"))).isZero();
			assertThat(http.runJob("rows", Map.of("action", "merge", "offsets", "0@0-1"))).isEqualTo(2);

			assertThat(rows.written).containsExactlyInAnyOrder("b 2", "b bad3", "c bad2", "a bad1", "a bad2")
				.endsWith("a bad1", "a bad2");
		}
	}

	/** The commit is set back to where a kill leaves it. */
	@ParameterizedTest
	@Cases(value = "false", variants = "true")
	void letterWhoseCopyAKilledJobHasStoredIsResolvedAndRunsOnce(boolean isPaused) {
		List<String> changes = IntStream.range(0, 6).mapToObj((number) -> "a bad" + number).toList();
		List<String> written = new ArrayList<>();
		try (QueueApp app = app(Rows.class).start()) {
			changes.forEach((change) -> Broker.send(this.topic, "a", change));
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 6);
			app.bean(Rows.class).isRepaired = true;
			if (isPaused) {
				Http.actuator(app).post("queues/rows", Map.of("action", "pause", "reason", "INC-7"));
			}
			Http.actuator(app).runJob("rows", Map.of("action", "merge", "max", "5"));
			written.addAll(app.bean(Rows.class).written);
		}
		OffsetAndMetadata nothing = new ResolvedCommit(0, OffsetRanges.EMPTY, null, PartitionStamp.NONE)
			.write(new AckedSetCodec(), AckedSetCodec.MAX_LENGTH)
			.orElseThrow();
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(this.topic + ".dlq", Map.of(new TopicPartition(this.letters, 0), nothing))
			.all());

		try (QueueApp app = app(Rows.class).start()) {
			Http http = Http.actuator(app);
			app.bean(Rows.class).isRepaired = true;
			assertThat(http.post("queuedlq/rows", Map.of("action", "merge")).at("/plan/toMove")).isEqualTo("6");
			assertThat(http.runJob("rows", Map.of("action", "merge", "confirm", this.letters))).isEqualTo(6);
			http.post("queues/rows", Map.of("action", "resume", "reason", "INC-7"));
			QueueApp.eventually().until(() -> app.bean(Rows.class).written.contains("a bad5"));

			written.addAll(app.bean(Rows.class).written);
			assertThat(written).isEqualTo(changes);
		}
	}

	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	@Variant(of = "letterWhoseCopyAKilledJobHasStoredIsResolvedAndRunsOnce")
	void letterOfAnAdoptedListenerRunsOnlyOnTheOwnerOfItsPartition(boolean hasSideTopic) {
		Supplier<QueueApp> instance = () -> {
			QueueApp.Builder app = app(PlainRows.class).with("kafka-queue.adopt", "rows")
				.with("spring.kafka.consumer.auto-offset-reset", "earliest");
			return (hasSideTopic ? app : app.with("kafka-queue.listeners.rows.retry.side-topic", "none")).start();
		};
		try (QueueApp first = instance.get(); QueueApp second = instance.get()) {
			RigService.patiently()
				.until(() -> Broker.await(Broker.admin().describeConsumerGroups(List.of(this.topic)).all())
					.get(this.topic)
					.members()
					.size() == 2
						&& Stream.of(first, second).allMatch((app) -> app.queue("rows").state() == QueueState.RUNNING));
			Broker.send(this.topic, "a", "bad");
			DeadLetter.awaitOne(this.topic);
			boolean isFirstOwner = first.queue("rows").recordsOf(new TopicPartition(this.topic, 0)) != null;
			PlainRows owner = (isFirstOwner ? first : second).bean(PlainRows.class);
			QueueApp other = isFirstOwner ? second : first;
			owner.isRepaired = true;
			other.bean(PlainRows.class).isRepaired = true;

			if (hasSideTopic) {
				Http.actuator(other).runJob("rows", Map.of("action", "merge", "offsets", "0@0"));
				QueueApp.eventually().untilAsserted(() -> assertThat(owner.written).containsExactly("bad"));
			}
			else {
				assertThat(Http.actuator(other)
					.post("queuedlq/rows", Map.of("action", "merge"))
					.at("/plan/skipped/refused")).isEqualTo("1");
			}
			assertThat(other.bean(PlainRows.class).written).isEmpty();
		}
	}

	private QueueApp.Builder app(Class<?> listener) {
		return Checkout.exposed(QueueApp.of(listener)).with("topic", this.topic);
	}

	static class Rows {

		final List<String> written = new CopyOnWriteArrayList<>();

		volatile boolean isRepaired;

		@QueueListener(id = "rows", topics = "${topic}", groupId = "${topic}", ordering = "key")
		void write(String change) {
			if (change.contains("bad") && !this.isRepaired) {
				throw new QueueRejectException("Bad release");
			}
			this.written.add(change);
		}

	}

	static class PlainRows {

		final List<String> written = new CopyOnWriteArrayList<>();

		volatile boolean isRepaired;

		@KafkaListener(id = "rows", topics = "${topic}", groupId = "${topic}")
		void write(String change) {
			if (!this.isRepaired) {
				throw new IllegalStateException("Bad release");
			}
			this.written.add(change);
		}

	}

}
