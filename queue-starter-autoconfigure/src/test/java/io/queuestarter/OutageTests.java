package io.queuestarter;

import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Services that fail or hang for a minute while records keep coming, with no settings at
 * all.
 */
@Tag("slow")
class OutageTests {

	private static final Duration MINUTE = Duration.ofSeconds(60);

	@Test
	@Variant(of = "FailureTests#pauseEndsWhenTheServiceAnswersAgain")
	void serviceThatFailsForAMinuteLeavesNoDeadLetters() {
		String topic = Broker.newTopic("minute", 2);
		try (QueueApp app = app(topic).start()) {
			Services services = app.bean(Services.class);
			services.down = "visa";
			int sent = send(topic, MINUTE, (number) -> "visa " + number);
			int failed = services.failures.get();
			services.down = "";

			awaitAllHandled(topic, services, sent);
			assertThat(failed).as("calls to a service that does not answer").isLessThan(500);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@Test
	@Variant(of = "FailureMatrixTests#serviceThatFailsAtLengthLeavesNoDeadLetters")
	void oneOfTwoServicesThatFailsHoldsUpNoRecordOfTheOther() {
		String topic = Broker.newTopic("half-down", 2);
		try (QueueApp app = app(topic).start()) {
			Services services = app.bean(Services.class);
			services.down = "visa";
			int sent = send(topic, MINUTE.dividedBy(4),
					(number) -> ((number % 3 == 0) ? "visa " : "mastercard ") + number);
			long handled = services.handled.size();
			services.down = "";

			assertThat(handled).isGreaterThan(sent * 6 / 10);
			awaitAllHandled(topic, services, sent);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@Test
	@Variant(of = "FailureMatrixTests#recordsBehindSixtyThatHangDoNotWait")
	void recordsBehindSixtyThatHangDoNotWait() {
		String topic = Broker.newTopic("hang", 1);
		for (int number = 0; number < 60; number++) {
			Broker.send(topic, null, "hangs " + number);
		}

		// By default, they would be retried for an hour; OverloadTests simulates that.
		try (QueueApp app = app(topic).with("kafka-queue.defaults.retry.max-attempts", 3)
			.with("kafka-queue.defaults.retry.give-up-after", "0s")
			.start()) {
			Services services = app.bean(Services.class);
			QueueApp.eventually().until(() -> app.queue("charges").figures().inFlight() == 60);
			int sent = send(topic, MINUTE.plusSeconds(35), (number) -> "visa " + number);

			QueueApp.eventually().until(() -> services.handled.size() == sent);
			// Half of a timeout. FailureMatrixTests checks the wait in simulated time.
			assertThat(services.longestWaitMillis).hasValueLessThan(15_000);
			Awaitility.await().atMost(MINUTE.multipliedBy(3)).until(() -> DeadLetter.count(topic + "-dlq") >= 60);
			assertThat(DeadLetter.await(topic, 60)).hasSize(60)
				.allSatisfy((letter) -> assertThat(letter.value()).startsWith("hangs"));
		}
	}

	private static void awaitAllHandled(String topic, Services services, int sent) {
		Awaitility.await().atMost(MINUTE.multipliedBy(3)).until(() -> services.handled.size() == sent);
		QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == sent);
	}

	/** Sends fifty records a second, each with the time it is sent. */
	private static int send(String topic, Duration time, IntFunction<String> value) {
		AtomicInteger sent = new AtomicInteger();
		Instant end = Instant.now().plus(time);
		Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(time.plusSeconds(30)).until(() -> {
			Broker.send(topic, Long.toString(System.currentTimeMillis()), value.apply(sent.getAndIncrement()));
			return Instant.now().isAfter(end);
		});
		return sent.get();
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Services.class).with("topic", topic);
	}

	static class Services {

		final Set<String> handled = ConcurrentHashMap.newKeySet();

		final AtomicInteger failures = new AtomicInteger();

		final AtomicLong longestWaitMillis = new AtomicLong();

		volatile String down = "";

		@QueueListener(id = "charges", topics = "${topic}", groupId = "${topic}")
		void charge(ConsumerRecord<String, String> record) throws Exception {
			if (record.value().startsWith("hangs")) {
				new CountDownLatch(1).await();
			}
			if (!this.down.isEmpty() && record.value().startsWith(this.down)) {
				this.failures.incrementAndGet();
				throw new ConnectException("refused");
			}
			this.longestWaitMillis.accumulateAndGet(System.currentTimeMillis() - Long.parseLong(record.key()),
					Math::max);
			this.handled.add(record.value());
		}

	}

}
