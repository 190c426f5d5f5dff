package io.queuestarter.internal.spring.letters;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncAnnotationBeanPostProcessor;
import org.springframework.util.Assert;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** What a dead-letter listener gets, and which methods are refused. */
class DeadLetterMethodTests {

	@Test
	void letterHasTheFactsOfItsRecordAndAnyReadablePayload() {
		Billing billing = new Billing();
		Failures failures = new Failures();
		try (QueueSimulator queues = QueueSimulator.of(failures, billing)) {
			queues.send("billing", "4711", new Trip("fails")).awaitDeadLettered();
			QueueDeadLetter first = failures.letters.get(0);
			assertThat(List.of(first.key(), first.exception(), first.exceptionMessage(), first.attempts(),
					first.mergeCount(), first.topic(), first.offset(), first.lane(), first.id()))
				.isEqualTo(List.of("4711", "java.lang.IllegalStateException", "fails", 10, 0, "trips", 0L, "default",
						billing.lastId));

			queues.send("billing", new Trip("rejected")).awaitDeadLettered();
			queues.send("billing", "{ no JSON").awaitDeadLettered();
			queues.send(new ProducerRecord<>("trips", null)).awaitDeadLettered();
			ProducerRecord<byte[], byte[]> scheduled = new ProducerRecord<>("trips",
					Broker.bytes("{\"id\":\"scheduled\"}"));
			scheduled.headers().add(QueueSchedule.HEADER, Broker.bytes("soon"));
			queues.send(scheduled).awaitDeadLettered();

			assertThat(failures.trips).containsExactly(new Trip("fails"), new Trip("rejected"), null, null,
					new Trip("scheduled"));
		}
	}

	@Test
	@Variant(of = "asyncMethodIsRetriedToo")
	void failingMethodIsRetriedWithoutEndAndHoldsNoOtherLetter() {
		Failures failures = new Failures();
		failures.refused = "first";
		try (QueueSimulator queues = QueueSimulator.of(failures, new Billing())) {
			queues.send("billing", "first", new Trip("rejected"));
			queues.send("billing", "second", new Trip("rejected"));
			queues.advance(Duration.ofHours(2));
			failures.refused = "none";
			queues.advance(Duration.ofMinutes(10));

			assertThat(failures.letters).map(QueueDeadLetter::key).containsExactly("second", "first");
		}
	}

	@Test
	void payloadThatOverflowsTheStackIsUnreadable() {
		Failures failures = new Failures();
		try (QueueSimulator queues = QueueSimulator.of(failures, new Billing(), new Overflowing())) {
			queues.send("billing", "nested").awaitDeadLettered();

			assertThat(failures.trips).hasSize(1).containsOnlyNulls();
		}
	}

	@Test
	void asyncMethodIsRetriedToo() {
		AtomicInteger calls = new AtomicInteger();
		AsyncAnnotationBeanPostProcessor async = new AsyncAnnotationBeanPostProcessor();
		async.setExecutor(Runnable::run);
		try (QueueSimulator queues = QueueSimulator.of(async, new Later(calls), new Billing())) {
			queues.send("billing", new Trip("rejected"));
			queues.advance(Duration.ofMinutes(1));

			assertThat(calls).hasValue(2);
		}
	}

	@ParameterizedTest
	@MethodSource("mistakes")
	void startupRefusesAMistakeWithItsFix(Object bean, String text) {
		assertThatRuntimeException().isThrownBy(() -> QueueSimulator.of(bean, new Billing()))
			.withMessageContaining(text);
	}

	static Stream<Arguments> mistakes() {
		return Stream.of(Arguments.of(new Misspelt(), "names queue 'biling', which does not exist"),
				Arguments.of(new NotNullable(), "Annotate the parameter with @Nullable"),
				Arguments.of(new WithoutTopic(), "has no dead-letter topic"),
				Arguments.of(new WithPattern(), "dlq.topic to a name without {topic}"),
				Arguments.of(new Second(), "gets the same letters"));
	}

	static class Overflowing extends MessagingMessageConverter {

		@Override
		protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, Type type) {
			throw new StackOverflowError();
		}

	}

	static class Later {

		private final AtomicInteger calls;

		Later(AtomicInteger calls) {
			this.calls = calls;
		}

		@Async
		@QueueDeadLetterListener(queue = "billing")
		void failed(QueueDeadLetter letter) {
			Assert.state(this.calls.incrementAndGet() > 1, "Not yet");
		}

	}

	record Trip(String id) {

	}

	static class Billing {

		String lastId;

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(Trip trip, QueueContext context) {
			this.lastId = context.id();
			throw trip.id().equals("rejected") ? new QueueRejectException("rejected")
					: new IllegalStateException(trip.id());
		}

	}

	static class Failures {

		final List<QueueDeadLetter> letters = new ArrayList<>();

		final List<Trip> trips = new ArrayList<>();

		String refused = "none";

		@QueueDeadLetterListener(queue = "${name:billing}")
		void failed(QueueDeadLetter letter, @Nullable Trip trip) {
			if (this.refused.equals(letter.key())) {
				throw new QueueRejectException("Not now");
			}
			this.letters.add(letter);
			this.trips.add(trip);
		}

	}

	static class Misspelt {

		@QueueDeadLetterListener(queue = "biling")
		void other(QueueDeadLetter letter) {
		}

	}

	static class NotNullable {

		@QueueDeadLetterListener(queue = "billing")
		void other(QueueDeadLetter letter, Trip trip) {
		}

	}

	static class WithoutTopic {

		@QueueListener(id = "mail", groupId = "mail", topics = "mail", dlq = "none")
		void send(String text) {
		}

		@QueueDeadLetterListener(queue = "mail")
		void other(QueueDeadLetter letter) {
		}

	}

	static class WithPattern {

		@QueueListener(id = "mail", groupId = "mail", topicPattern = "mail.*")
		void send(String text) {
		}

		@QueueDeadLetterListener(queue = "mail")
		void other(QueueDeadLetter letter) {
		}

	}

	static class Second extends Failures {

		@QueueDeadLetterListener(queue = "billing")
		void other(QueueDeadLetter letter) {
		}

	}

}
