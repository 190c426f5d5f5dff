package io.queuestarter;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers that run on although their attempt was cancelled.
 */
@Tag("broker")
class OverstayTests {

	@Test
	void placesOfHandlersThatIgnoreTheInterruptGoToOthersUpToALimit() {
		String topic = Broker.newTopic("stubborn", 1);
		Broker.sendNumbers(topic, 1, 20);

		try (QueueApp app = QueueApp.of(Stubborn.class)
			.with("topic", topic)
			.with("kafka-queue.listeners.stubborn.dispatch.max-in-flight", "2")
			.with("kafka-queue.listeners.stubborn.dispatch.max-leaked", "1")
			.with("kafka-queue.listeners.stubborn.timeout", "200ms")
			.with("kafka-queue.listeners.stubborn.dispatch.grace", "100ms")
			.with("kafka-queue.listeners.stubborn.retry.max-attempts", "1000")
			.with("kafka-queue.defaults.shutdown.drain-timeout", "0")
			.start()) {
			Stubborn handler = app.bean(Stubborn.class);

			QueueApp.eventually().until(() -> app.queue("stubborn").figures().leaked() == 1);
			QueueApp.eventually().until(() -> handler.running.get() == 3);
			QueueApp.eventually().until(() -> stuck(app).equals(List.of("2 slots")));
			handler.hold.release();
			QueueApp.eventually().until(() -> stuck(app).isEmpty());

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 20);
			assertThat(handler.most.get()).as("bodies at one time").isEqualTo(3);
			QueueApp.eventually().until(() -> app.queue("stubborn").figures().leaked() == 0);
			QueueApp.eventually().until(() -> app.queue("stubborn").figures().inFlight() == 0);
			assertThat(app.queue("stubborn").outcomes().lateCount()).isPositive();
			assertThat(app.queue("stubborn").outcomes().acknowledgedCount()).isEqualTo(20);
		}
	}

	@ParameterizedTest
	@CsvSource({ ", 2", "3, 3" })
	void defaultOfTheExtraThreadsFollowsALiveLimit(Integer maxLeaked, int expected) {
		String topic = Broker.newTopic("lowered", 1);

		try (QueueApp app = QueueApp.of(Stubborn.class)
			.with("topic", topic)
			.with("kafka-queue.defaults.dispatch.max-leaked", (maxLeaked != null) ? maxLeaked : "")
			.with("kafka-queue.defaults.timeout", "200ms")
			.with("kafka-queue.defaults.dispatch.grace", "100ms")
			.with("kafka-queue.defaults.retry.max-attempts", "1000")
			.with("kafka-queue.defaults.shutdown.drain-timeout", "0")
			.start()) {
			Stubborn handler = app.bean(Stubborn.class);
			QueueControl.of(app.queue("stubborn"))
				.commands()
				.give(new Command(Command.Action.LIMIT, "/max-in-flight", Instant.now(), null, "ops", "INC-7", "8"));
			QueueApp.eventually().until(() -> app.queue("stubborn").figures().maxInFlight() == 8);
			Broker.sendNumbers(topic, 1, 20);

			QueueApp.eventually().until(() -> !stuck(app).isEmpty());
			assertThat(app.queue("stubborn").figures().leaked()).isEqualTo(expected);
			app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer("stubborn").stop();
			handler.hold.release();
			QueueApp.eventually().until(() -> stuck(app).isEmpty());
		}
	}

	@Test
	void stuckBatchesMakeTheVerdictBad() {
		String topic = Broker.newTopic("batches", 1);
		Broker.sendNumbers(topic, 1, 20);

		try (QueueApp app = Checkout.exposed(QueueApp.of(StubbornBatches.class))
			.with("topic", topic)
			.with("kafka-queue.defaults.timeout", "200ms")
			.with("kafka-queue.defaults.dispatch.grace", "100ms")
			.with("kafka-queue.defaults.retry.max-attempts", "1000")
			.start()) {
			Http http = Http.actuator(app);

			QueueApp.eventually().untilAsserted(() -> {
				Http.Answer queue = http.get("queues/stubborn");
				assertThat(queue.at("/summary/all/verdict/level")).isEqualTo("BAD");
				assertThat(queue.at("/summary/all/verdict/text"))
					.startsWith("Handlers that ignore their interrupt keep ");
			});
			app.bean(StubbornBatches.class).hold.release();

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 20 && stuck(app).isEmpty());
		}
	}

	/** The slots that the findings name. */
	private static List<String> stuck(QueueApp app) {
		return app.bean(Doctor.class)
			.findings(app.queue("stubborn"))
			.stream()
			.filter((finding) -> finding.kind() == Finding.Kind.HANDLERS_STUCK)
			.map((finding) -> finding.text().replaceFirst(".* keep ([^.]*)\\..*", "$1"))
			.toList();
	}

	/*
	 * There is one place, and the handler that has answered and hangs keeps it until its
	 * grace is over. Its record is settled all the while.
	 */
	@Test
	void handlerThatHasAnsweredAndHangsIsCancelledAndItsPlaceGoesToAnother() {
		String topic = Broker.newTopic("answered", 1);
		Broker.sendNumbers(topic, 1, 20);

		try (QueueApp app = QueueApp.of(Answering.class)
			.with("topic", topic)
			.with("kafka-queue.listeners.answering.dispatch.max-in-flight", "1")
			.with("kafka-queue.listeners.answering.dispatch.max-leaked", "1")
			.with("kafka-queue.listeners.answering.timeout", "1s")
			.with("kafka-queue.listeners.answering.dispatch.grace", "100ms")
			.start()) {
			Answering handler = app.bean(Answering.class);

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 20);
			assertThat(app.queue("answering").figures().leaked()).isOne();
			assertThat(handler.hanging).singleElement().matches(QueueContext::isCancelled);
			handler.hold.release();

			QueueApp.eventually().until(() -> app.queue("answering").figures().leaked() == 0);
			assertThat(handler.runs).hasValue(20);
			Outcomes outcomes = app.queue("answering").outcomes();
			assertThat(outcomes.acknowledgedCount()).isEqualTo(20);
			assertThat(outcomes.timedOutCount()).isZero();
			assertThat(outcomes.retriedCount()).isZero();
			assertThat(outcomes.lateCount()).isZero();
		}
	}

	static class Answering {

		final Hold hold = new Hold();

		final AtomicInteger runs = new AtomicInteger();

		final BlockingQueue<QueueContext> hanging = new LinkedBlockingQueue<>();

		@QueueListener(id = "answering", topics = "${topic}", groupId = "${topic}")
		void handle(String value, QueueContext context) {
			this.runs.incrementAndGet();
			if (value.equals("0")) {
				this.hanging.add(context);
				context.ack();
				this.hold.awaitStubbornly();
			}
		}

	}

	static class StubbornBatches {

		final Hold hold = new Hold();

		@QueueListener(id = "stubborn", topics = "${topic}", groupId = "${topic}", maxInFlight = "4")
		void handle(List<String> values) {
			this.hold.awaitStubbornly();
		}

	}

	static class Stubborn {

		final Hold hold = new Hold();

		final AtomicInteger running = new AtomicInteger();

		final AtomicInteger most = new AtomicInteger();

		@QueueListener(id = "stubborn", topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			this.most.accumulateAndGet(this.running.incrementAndGet(), Math::max);
			try {
				this.hold.awaitStubbornly();
			}
			finally {
				this.running.decrementAndGet();
			}
		}

	}

}
