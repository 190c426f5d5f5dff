package io.queuestarter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With {@code ordering: key} records of a key of a partition run one after the other, in
 * the order of their offsets; with {@code partition} those of a partition do.
 */
@Tag("broker")
class OrderingTests {

	@Test
	void recordsOfAKeyRunInOrderAndOneAtATimeAndThoseOfOtherKeysBesideThem() {
		String topic = Broker.newTopic("ordered", 2);
		for (int number = 0; number < 400; number++) {
			Broker.send(topic, "key-" + number % 7,
					(number < 7) ? "held " + number : (number % 5 == 0) ? "fails once " + number : "order " + number);
		}

		try (QueueApp app = app("key", topic).start()) {
			Handler handler = app.bean(Handler.class);
			handler.hold.awaitArrived(7);
			handler.hold.release();
			QueueApp.eventually().until(() -> handler.handled.size() == 400);

			handler.assertOrdered((record) -> record.partition() + record.key());
			QueueApp.eventually().until(() -> app.queue("ordered").figures().waitingForTurn() == 0);
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 400);
		}
	}

	@Test
	void recordsOfAPartitionRunInOrderAndPartitionsBesideEachOther() {
		String topic = Broker.newTopic("ordered-partition", 3);
		for (int number = 0; number < 150; number++) {
			Broker.send(new ProducerRecord<>(topic, number % 3, null,
					Broker.bytes(((number < 3) ? "held " : "order ") + number)));
		}

		try (QueueApp app = app("partition", topic).start()) {
			Handler handler = app.bean(Handler.class);
			handler.hold.awaitArrived(3);
			handler.hold.release();
			QueueApp.eventually().until(() -> handler.handled.size() == 150);

			handler.assertOrdered((record) -> "" + record.partition());
			assertThat(handler.most).hasValue(3);
		}
	}

	@Test
	void failingRecordHoldsItsKeyThroughItsAttemptsUntilItIsDeadLettered() {
		String topic = Broker.newTopic("ordered-retry", 1);
		Broker.send(topic, "a", "bad");
		Broker.send(topic, "a", "behind");
		Broker.send(topic, "b", "other");

		try (QueueApp app = app("key", topic).with("kafka-queue.listeners.ordered.retry.initial-interval", "300ms")
			.with("kafka-queue.listeners.ordered.retry.max-interval", "300ms")
			.start()) {
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually().until(() -> handler.handled.contains("behind"));

			assertThat(handler.calls).filteredOn((call) -> !call.equals("other"))
				.containsExactly("bad", "bad", "bad", "behind");
			assertThat(handler.calls.indexOf("other")).isLessThan(handler.calls.size() - 1);
			assertThat(DeadLetter.awaitOne(topic).value()).isEqualTo("bad");
		}
	}

	@Test
	void withoutADeadLetterTopicAFailingRecordHoldsItsKeyBeyondItsAttempts() {
		String topic = Broker.newTopic("ordered-strict", 1);
		Broker.send(topic, "a", "bad");
		Broker.send(topic, "a", "behind");
		Broker.send(topic, "b", "other");

		try (QueueApp app = app("key", topic).with("kafka-queue.listeners.ordered.dlq.enabled", false).start()) {
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually()
				.until(() -> handler.handled.contains("other") && Collections.frequency(handler.calls, "bad") > 4);

			assertThat(handler.calls).doesNotContain("behind");
		}
	}

	@Test
	void keysAreTheSameIfTheirBytesAre() {
		String topic = Broker.newTopic("ordered-bytes", 1);
		for (int number = 0; number < 50; number++) {
			Broker.send(new ProducerRecord<>(topic, 0, new byte[] { 1, (byte) 0xff }, Broker.bytes("order " + number)));
		}

		try (QueueApp app = app("key", topic).start()) {
			Handler handler = app.bean(Handler.class);
			QueueApp.eventually().until(() -> handler.handled.size() == 50);

			assertThat(handler.most).hasValue(1);
			handler.assertOrdered((record) -> "");
		}
	}

	@Test
	void sameKeyOfAnotherTopicOrPartitionDoesNotWait() {
		String one = Broker.newTopic("ordered-one", 2);
		String two = Broker.newTopic("ordered-two", 1);
		Broker.send(new ProducerRecord<>(one, 0, Broker.bytes("a"), Broker.bytes("held 0")));
		Broker.send(new ProducerRecord<>(one, 1, Broker.bytes("a"), Broker.bytes("held 1")));
		Broker.send(new ProducerRecord<>(two, 0, Broker.bytes("a"), Broker.bytes("held 2")));

		try (QueueApp app = app("key", one, two).start()) {
			Handler handler = app.bean(Handler.class);
			handler.hold.awaitArrived(3);
			handler.hold.release();
			QueueApp.eventually().until(() -> handler.handled.size() == 3);
		}
	}

	@Test
	void secondDeliveryOfAKeyWaitsForTheHandlerOfTheFirstAlsoIfItIgnoresTheInterrupt() {
		String topic = Broker.newTopic("ordered-bounce", 1);
		Broker.send(topic, "a", "stubborn");
		Broker.send(topic, "a", "behind");

		try (QueueApp app = app("key", topic).with("kafka-queue.listeners.ordered.shutdown.drain-timeout", "100ms")
			.with("kafka-queue.listeners.ordered.dispatch.grace", "100ms")
			.start()) {
			Handler handler = app.bean(Handler.class);
			handler.hold.awaitArrived(1);
			MessageListenerContainer container = Objects
				.requireNonNull(app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("ordered"));
			container.stop(() -> {
			});
			QueueApp.eventually().until(() -> app.queue("ordered").figures().leaked() == 1);
			Broker.send(topic, "b", "other");
			container.start();

			QueueApp.eventually().until(() -> handler.handled.contains("other"));
			assertThat(handler.calls).containsExactly("stubborn", "other");
			handler.hold.release();

			QueueApp.eventually().until(() -> handler.handled.contains("behind"));
			assertThat(handler.calls).containsExactly("stubborn", "other", "stubborn", "behind");
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 3);
		}
	}

	/** The wait outlasts the session, which only heartbeats keep alive. */
	@ParameterizedTest
	@Variant(of = "secondDeliveryOfAKeyWaitsForTheHandlerOfTheFirstAlsoIfItIgnoresTheInterrupt")
	@ValueSource(strings = { "cooperative", "eager", "static", "consumer protocol", "shutdown" })
	void partitionMovesOnlyWhenItsCallHasReturned(String kind) {
		String topic = Broker.newTopic("ordered-move", 2);
		boolean isShutdown = kind.equals("shutdown");
		try (QueueApp first = member(topic, kind, "first").start()) {
			Handler old = first.bean(Handler.class);
			QueueApp.eventually().until(() -> first.queue("ordered").partitions().size() >= 2);
			for (String value : List.of("blocks", "behind")) {
				Broker.send(new ProducerRecord<>(topic, 0, Broker.bytes("a"), Broker.bytes(value)));
				Broker.send(new ProducerRecord<>(topic, 1, Broker.bytes("a"), Broker.bytes(value)));
			}
			old.hold.awaitArrived(2);
			CompletableFuture<Void> closing = isShutdown ? CompletableFuture.runAsync(first::close)
					: CompletableFuture.completedFuture(null);

			try (QueueApp second = member(topic, kind, "second").start()) {
				Handler next = second.bean(Handler.class);
				next.hold.release();
				QueueApp.eventually()
					.until(() -> isShutdown || !first.queue("ordered").figures().stuckCalls().isEmpty());
				QueueApp.eventually().during(Duration.ofSeconds(8)).until(next.calls::isEmpty);
				assertThat(isShutdown || first.queue("ordered").consumers().pollProblem() == null).isTrue();
				old.hold.release();

				QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == 4);
				assertThat(next.calls).startsWith("blocks").endsWith("behind");
			}
			closing.join();
		}
	}

	private static QueueApp.Builder member(String topic, String kind, String name) {
		String kafka = "spring.kafka.consumer.properties.";
		QueueApp.Builder app = app("key", topic).with("kafka-queue.listeners.ordered.shutdown.drain-timeout", "100ms")
			.with("kafka-queue.listeners.ordered.timeout", "2m")
			.with("spring.lifecycle.timeout-per-shutdown-phase", "2m")
			.with("kafka-queue.listeners.ordered.takeover-time", "6s")
			.with("kafka-queue.listeners.ordered.startup.ready-timeout", "0s")
			.with(kafka + "group.protocol", kind.equals("consumer protocol") ? "consumer" : "classic");
		return switch (kind) {
			case "eager" -> app.with(kafka + "partition.assignment.strategy", RangeAssignor.class.getName());
			case "static" -> app.with(kafka + "group.instance.id", name);
			default -> app;
		};
	}

	private static QueueApp.Builder app(String ordering, String... topics) {
		return QueueApp.of(Handler.class)
			.with("topics", String.join(",", topics))
			.with("group", topics[0])
			.with("kafka-queue.listeners.ordered.ordering", ordering)
			.with("kafka-queue.listeners.ordered.dispatch.max-in-flight", 8)
			.with("kafka-queue.listeners.ordered.retry.max-attempts", 3);
	}

	static class Handler {

		final Hold hold = new Hold();

		final List<ConsumerRecord<String, String>> inOrder = Collections.synchronizedList(new ArrayList<>());

		final ConcurrentLinkedQueue<String> handled = new ConcurrentLinkedQueue<>();

		final List<String> calls = Collections.synchronizedList(new ArrayList<>());

		final AtomicInteger most = new AtomicInteger();

		private final AtomicInteger running = new AtomicInteger();

		private final Map<String, AtomicInteger> attempts = new ConcurrentHashMap<>();

		@QueueListener(id = "ordered", topics = "#{'${topics}'.split(',')}", groupId = "${group}")
		void handle(ConsumerRecord<String, String> record) throws InterruptedException {
			String value = record.value();
			this.calls.add(value);
			this.most.accumulateAndGet(this.running.incrementAndGet(), Math::max);
			try {
				if (value.startsWith("held")) {
					this.hold.await();
				}
				if (value.equals("blocks") || (value.equals("stubborn") && this.hold.arrived() == 0)) {
					this.hold.awaitStubbornly();
				}
				boolean first = this.attempts.computeIfAbsent(value, (key) -> new AtomicInteger())
					.incrementAndGet() == 1;
				if (value.equals("bad") || (value.startsWith("fails once") && first)) {
					throw new IllegalStateException(value);
				}
				Thread.yield();
				this.inOrder.add(record);
				this.handled.add(value);
			}
			finally {
				this.running.decrementAndGet();
			}
		}

		/** Each is handled once, and those of a key with rising offsets. */
		void assertOrdered(Function<ConsumerRecord<String, String>, String> key) {
			Map<String, Long> last = new ConcurrentHashMap<>();
			for (ConsumerRecord<String, String> record : List.copyOf(this.inOrder)) {
				Long before = last.put(key.apply(record), record.offset());
				assertThat(before).as("before %s@%s", record.partition(), record.offset())
					.satisfiesAnyOf((offset) -> assertThat(offset).isNull(),
							(offset) -> assertThat(offset).isLessThan(record.offset()));
			}
		}

	}

}
