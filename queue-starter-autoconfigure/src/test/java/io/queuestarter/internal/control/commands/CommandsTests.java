package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command.Action;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Operators tell one instance what a queue should do.
 */
@Tag("broker")
class CommandsTests {

	@Test
	void partitionStaysPausedOnTheInstanceThatTakesItOver() {
		String topic = Broker.newTopic("paused", 2);
		try (QueueApp second = app(topic).start()) {
			try (QueueApp first = app(topic).start()) {
				QueueApp.eventually().until(() -> first.queue("charges").partitions().size() == 1);
				QueueControl.of(first.queue("charges")).commands().give(command(Action.PAUSE, topic + "-0"));
				QueueControl.of(first.queue("charges")).commands().give(command(Action.PAUSE, topic + "-1"));
				QueueControl.of(second.queue("charges")).commands().refresh();
				Broker.sendNumbers(topic, 2, 10);
			}

			QueueApp.eventually()
				.until(() -> second.queue("charges")
					.records()
					.stream()
					.mapToInt((records) -> records.first(10).size())
					.sum() == 10);
			assertThat(handled(second)).isEmpty();
		}
	}

	@Test
	void recordIsCancelledAndTriedAgainOnTheInstanceThatHasIt() {
		String topic = Broker.newTopic("stuck", 2);
		try (QueueApp first = app(topic).start(); QueueApp second = app(topic).start()) {
			QueueApp.eventually().until(() -> second.queue("charges").partitions().size() == 1);
			Broker.sendNumbers(topic, 2, 2);
			Broker.send(new ProducerRecord<>(topic, 0, null, Broker.bytes("stuck")));
			Broker.send(new ProducerRecord<>(topic, 1, null, Broker.bytes("stuck")));
			QueueApp.eventually().until(() -> calls(first) == 1 && calls(second) == 1);

			QueueControl.of(first.queue("charges")).commands().give(command(Action.RETRY, topic + "-0@1"));
			QueueControl.of(first.queue("charges")).commands().give(command(Action.RETRY, topic + "-1@1"));
			QueueApp.eventually().until(() -> calls(first) == 2 && calls(second) == 2);

			first.bean(Handler.class).hold.release();
			second.bean(Handler.class).hold.release();
			QueueApp.eventually().until(() -> handled(first).contains("stuck") && handled(second).contains("stuck"));
		}
	}

	@Test
	void recordIsDeadLetteredOrSkippedWhileItsHandlerRuns() {
		String topic = Broker.newTopic("stuck", 1);
		try (QueueApp app = app(topic).start()) {
			Broker.send(topic, null, "stuck");
			Broker.send(topic, null, "stuck");
			Broker.send(topic, null, "fine");
			QueueApp.eventually().until(() -> calls(app) == 2);

			QueueControl.of(app.queue("charges")).commands().give(command(Action.DEAD_LETTER, topic + "-0@0"));
			QueueControl.of(app.queue("charges")).commands().give(command(Action.SKIP, topic + "-0@1"));

			DeadLetter letter = DeadLetter.awaitOne(topic);
			assertThat(letter.reason()).isEqualTo("operator");
			QueueApp.eventually().until(() -> app.queue("charges").partitions().get(0).committed() == 3);
			assertThat(handled(app)).containsExactly("fine");
			assertThat(calls(app)).isEqualTo(2);
		}
	}

	@Test
	void commandsThatTwoInstancesReceiveAtTheSameTimeAreBothKept() {
		String topic = Broker.newTopic("paused", 2);
		try (QueueApp first = app(topic).start(); QueueApp second = app(topic).start()) {
			for (int time = 0; time < 5; time++) {
				// Both are stored with the same partition.
				Command one = command(Action.PAUSE, topic + "-0");
				Command other = command(Action.PAUSE, "");
				CompletableFuture.allOf(
						CompletableFuture.runAsync(() -> QueueControl.of(first.queue("charges")).commands().give(one)),
						CompletableFuture
							.runAsync(() -> QueueControl.of(second.queue("charges")).commands().give(other)))
					.join();

				QueueApp.eventually().untilAsserted(() -> assertThat(List.of(first, second)).allSatisfy((app) -> {
					QueueControl.of(app.queue("charges")).commands().refresh();
					assertThat(QueueControl.of(app.queue("charges")).commands().pauses()).containsExactlyInAnyOrder(one,
							other);
				}));
			}
		}
	}

	@Test
	void commandForARecordDoesNotConcernTheTopicCreatedAnew() {
		String topic = Broker.newTopic("stuck", 2);
		try (QueueApp first = app(topic).with("spring.kafka.consumer.properties.metadata.max.age.ms", "1000").start()) {
			try (QueueApp second = app(topic).start()) {
				QueueApp.eventually().until(() -> second.queue("charges").partitions().size() == 1);
				Broker.send(new ProducerRecord<>(topic, 0, null, Broker.bytes("stuck")));
				Broker.send(new ProducerRecord<>(topic, 1, null, Broker.bytes("stuck")));
				QueueApp.eventually().until(() -> calls(first) == 1 && calls(second) == 1);
				QueueControl.of(first.queue("charges")).commands().give(command(Action.SKIP, topic + "-0@0"));
				QueueControl.of(first.queue("charges")).commands().give(command(Action.SKIP, topic + "-1@0"));
				QueueApp.eventually()
					.until(() -> Broker.committedOffset(topic, topic, 0) == 1
							&& Broker.committedOffset(topic, topic, 1) == 1);
			}
			QueueControl.of(first.queue("charges")).commands().refresh();

			Broker.deleteTopic(topic);
			Broker.createTopic(topic, 2, Map.of());
			Broker.send(new ProducerRecord<>(topic, 0, null, Broker.bytes("stuck")));
			Broker.send(new ProducerRecord<>(topic, 1, null, Broker.bytes("stuck")));
			QueueApp.eventually().until(() -> calls(first) == 3);
			QueueControl.of(first.queue("charges")).commands().refresh();
			first.bean(Handler.class).hold.release();

			QueueApp.eventually().until(() -> first.queue("charges").outcomes().acknowledgedCount() == 2);
		}
	}

	private static Command command(Action action, String target) {
		return new Command(action, target, Instant.now(), Instant.now().plusSeconds(60), "ops", "INC-7");
	}

	private static Set<String> handled(QueueApp app) {
		return app.bean(Handler.class).handled;
	}

	private static int calls(QueueApp app) {
		return app.bean(Handler.class).stuck.get();
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Handler.class).with("topic", topic);
	}

	static class Handler {

		final Set<String> handled = ConcurrentHashMap.newKeySet();

		final AtomicInteger stuck = new AtomicInteger();

		final Hold hold = new Hold();

		@QueueListener(id = "charges", topics = "${topic}", groupId = "${topic}")
		void handle(String value) throws InterruptedException {
			if (value.equals("stuck")) {
				this.stuck.incrementAndGet();
				this.hold.await();
			}
			this.handled.add(value);
		}

	}

}
