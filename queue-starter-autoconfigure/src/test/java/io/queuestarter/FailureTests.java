package io.queuestarter;

import java.net.ConnectException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What becomes of records that fail, with no settings at all.
 */
@Tag("broker")
class FailureTests {

	@Test
	void handlerThrows_recordIsDeadLettered() {
		String topic = Broker.newTopic("throws", 1);
		try (QueueApp app = app(topic).start()) {
			Broker.send(topic, null, "bad");

			DeadLetter letter = DeadLetter.awaitOne(topic);

			assertThat(letter.value()).isEqualTo("bad");
			assertThat(letter.attempts()).isEqualTo(10);
			assertThat(letter.reason()).isEqualTo("retries_exhausted");
			assertThat(app.bean(Charges.class).calls).hasValue(10);
		}
	}

	@Test
	@Variant(of = "FailureMatrixTests#badRecordsAloneAreDeadLetteredWithinASecond")
	void hundredBadRecordsAloneAreDeadLettered() {
		String topic = Broker.newTopic("bad-alone", 1);
		send(topic, "bad", 100);

		try (QueueApp app = app(topic).start()) {
			assertThat(DeadLetter.await(topic, 100)).hasSize(100);
			assertThat(app.queue("charges").state()).isEqualTo(QueueState.RUNNING);
		}
	}

	@Test
	@Variant(of = "FailureMatrixTests#poisonAmongGoodRecordsHoldsUpNobody")
	void floodOfWhichHalfIsPoisonLeavesNoGoodRecordBehind() {
		String topic = Broker.newTopic("bad-half", 1);
		for (int number = 0; number < 1_000; number++) {
			Broker.send(topic, null, "good " + number);
			Broker.send(topic, null, "bad " + number);
		}

		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2_000);

			assertThat(app.bean(Charges.class).handled).hasSize(1_000);
			assertThat(DeadLetter.count(topic + "-dlq")).isEqualTo(1_000);
		}
	}

	@Test
	@Variant(of = "pauseEndsWhenTheServiceAnswersAgain")
	void topicOfWhichEverythingFailsIsNotEmptiedUntilAnOperatorSaysSo() {
		String topic = Broker.newTopic("bad-all", 1);
		send(topic, "bad", 2_000);

		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> app.queue("charges").state() == QueueState.PAUSED);
			assertThat(app.queue("charges").figures().circuitStates()).singleElement()
				.satisfies((state) -> assertThat(state.reason()).startsWith("java.lang.IllegalStateException at "));
			assertThat(DeadLetter.count(topic + "-dlq")).isLessThanOrEqualTo(200);

			QueueApp.eventually().until(() -> {
				app.queue("charges").deadLetterPaused(false);
				return DeadLetter.count(topic + "-dlq") == 2_000;
			});

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2_000);
		}
	}

	@Test
	void pauseEndsWhenTheServiceAnswersAgain() {
		String topic = Broker.newTopic("down", 1);
		send(topic, "down", 500);

		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> app.queue("charges").state() == QueueState.PAUSED);
			int calls = app.bean(Charges.class).calls.get();
			app.bean(Charges.class).down = false;

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 500);
			assertThat(calls).isLessThan(400);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
			QueueApp.eventually().until(() -> app.queue("charges").state() == QueueState.RUNNING);
		}
	}

	private static void send(String topic, String value, int count) {
		for (int number = 0; number < count; number++) {
			Broker.send(topic, null, value + " " + number);
		}
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Charges.class).with("topic", topic);
	}

	static class Charges {

		final Set<String> handled = ConcurrentHashMap.newKeySet();

		final AtomicInteger calls = new AtomicInteger();

		volatile boolean down = true;

		@QueueListener(id = "charges", topics = "${topic}", groupId = "${topic}")
		void charge(String value) throws ConnectException {
			this.calls.incrementAndGet();
			if (value.startsWith("bad")) {
				throw new IllegalStateException("no such order");
			}
			if (value.startsWith("down") && this.down) {
				throw new ConnectException("refused");
			}
			this.handled.add(value);
		}

	}

}
