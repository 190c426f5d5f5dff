package io.queuestarter.internal.engine.deadletter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueException;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.setting.TooLarge;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Letters whose writes fail: with an error of the virtual machine, because they are too
 * large, or since the topic is away. Each is written in the end, none takes others with
 * it, and while it only waits a drain may let its record go.
 */
@ExtendWith(OutputCaptureExtension.class)
class DeadLetterWriteFailureTests {

	private final PartitionRange range = Records
		.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		}));

	private final List<ProducerRecord<byte[], byte[]>> sent = new CopyOnWriteArrayList<>();

	private final List<Callback> callbacks = new CopyOnWriteArrayList<>();

	private Duration firstPause = Duration.ofMillis(10);

	private Destination destination = new Destination(Destination.Kind.DEAD_LETTER, "orders-dlq");

	private @Nullable Destination fallback;

	private TooLarge onTooLarge = TooLarge.HOLD;

	private Duration maxPause = Duration.ofMillis(20);

	@Test
	void errorOfTheProducerIsLoggedAndTheLetterWrittenLater(CapturedOutput output) {
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> (call == 1) ? missingLibrary() : null)) {
			Delivery delivery = publish(copyWriter, 0);

			awaitSettled(delivery);
			assertThat(copyWriter.counts().failures()).isOne();
			QueueApp.eventually().untilAsserted(() -> assertThat(copyWriter.problem()).isNull());
			assertThat(output).contains("orders-0@0 could not be written to 'orders-dlq'; 1 records wait in memory")
				.contains("NoClassDefFoundError: org/xerial/snappy/Snappy");
		}
	}

	@Test
	void errorOfTheTopicLookUpIsLogged(CapturedOutput output) {
		AtomicInteger lookUps = new AtomicInteger();
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> null, (source, topic, kind) -> {
			if (lookUps.incrementAndGet() == 1) {
				throw new NoClassDefFoundError("org/example/Login");
			}
		})) {
			awaitSettled(publish(copyWriter, 0));
			assertThat(output).contains("could not be written to 'orders-dlq'",
					"java.lang.NoClassDefFoundError: org/example/Login");
		}
	}

	/*
	 * The logger asks the error for its message, in the middle of a round in which all
	 * that is held is written again.
	 */
	@Test
	void lettersBehindOneWhoseFailureCannotBeToldAreNotForgotten() {
		this.firstPause = Duration.ofMillis(200);
		this.maxPause = Duration.ofMillis(200);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> {
			if (call == 1) {
				return new KafkaException("away");
			}
			return (call == 2 || call == 3) ? new Untold() : null;
		})) {
			List<Delivery> deliveries = new ArrayList<>();
			for (int offset = 0; offset < 3; offset++) {
				deliveries.add(publish(copyWriter, offset));
			}

			deliveries.forEach(DeadLetterWriteFailureTests::awaitSettled);
			QueueApp.eventually().untilAsserted(() -> assertThat(copyWriter.counts().waiting()).isZero());
		}
	}

	@Test
	void topicThatIsAwayHoldsNoLettersForAnother() {
		this.firstPause = Duration.ofHours(1);
		this.maxPause = Duration.ofHours(1);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> null, (source, topic, kind) -> {
			if (topic.equals("orders-dlq")) {
				throw new QueueException("'orders-dlq' is away", null);
			}
		})) {
			Delivery away = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> away.state() == DeliveryState.COPY_FAILED);
			this.destination = new Destination(Destination.Kind.DEAD_LETTER, "orders-test-dlq");

			awaitSettled(publish(copyWriter, 1));
			assertThat(away.state()).isEqualTo(DeliveryState.COPY_FAILED);
			assertThat(copyWriter.problem()).isEqualTo("'orders-dlq' is away");
		}
	}

	@Test
	void letterThatIsTooLargeIsWrittenWithoutMessageAndStackTrace(CapturedOutput output) {
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> (call == 1) ? tooLarge() : null)) {
			awaitSettled(publish(copyWriter, 0));

			assertThat(this.sent).hasSize(2);
			assertThat(headers(this.sent.get(0))).contains(KafkaHeaders.DLT_EXCEPTION_MESSAGE,
					KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
			assertThat(headers(this.sent.get(1)))
				.contains(KafkaHeaders.DLT_EXCEPTION_FQCN, KafkaHeaders.DLT_ORIGINAL_OFFSET, DeadLetterHeaders.REASON)
				.doesNotContain(KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
			assertThat(copyWriter.problem()).isNull();
			QueueApp.eventually()
				.until(() -> output.getAll().contains(" without exception message and stack trace after 1 attempt:"));
		}
	}

	@Test
	void letterThatASideTopicRefusesBecomesADeadLetter() {
		this.destination = new Destination(Destination.Kind.SIDE, "orders-retry");
		this.fallback = new Destination(Destination.Kind.DEAD_LETTER, "orders-dlq");
		try (KafkaCopyWriter copyWriter = copyWriter(
				(call) -> (call == 1) ? new InvalidRecordException("no key") : null)) {
			awaitSettled(publish(copyWriter, 0));

			assertThat(this.sent).extracting(ProducerRecord::topic).containsExactly("orders-retry", "orders-dlq");
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(copyWriter.counts().published(DeadLetterReason.REFUSED)).isOne());
			assertThat(copyWriter.problem()).isNull();
		}
	}

	@Test
	void problemNamesLettersThatAreTooLargeAlthoughOthersAreWritten(CapturedOutput output) {
		this.maxPause = Duration.ofSeconds(2);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> (call <= 2) ? tooLarge() : null)) {
			Delivery large = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> large.state() == DeliveryState.COPY_FAILED);
			Delivery small = publish(copyWriter, 1);
			awaitSettled(small);

			assertThat(copyWriter.problem())
				.isEqualTo("1 record is too large for 'orders-dlq'; raise max.message.bytes of the topic");
			assertThat(output).contains("orders-0@0 is too large for 'orders-dlq'",
					"raise max.message.bytes of the topic");

			awaitSettled(large);
			assertThat(headers(this.sent.get(3))).contains(KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
			QueueApp.eventually().untilAsserted(() -> assertThat(copyWriter.problem()).isNull());
		}
	}

	@Test
	void stubTakesThePlaceOfALetterThatIsTooLarge() {
		this.onTooLarge = TooLarge.STUB;
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> (call <= 2) ? tooLarge() : null)) {
			awaitSettled(publish(copyWriter, 0));

			assertThat(this.sent).hasSize(3);
			assertThat(this.sent.get(1).value()).isNotNull();
			ProducerRecord<byte[], byte[]> stub = this.sent.get(2);
			assertThat(stub.value()).isNull();
			assertThat(headers(stub)).contains(KafkaHeaders.DLT_ORIGINAL_TOPIC, KafkaHeaders.DLT_ORIGINAL_OFFSET,
					DeadLetterHeaders.REASON, DeadLetterHeaders.DROPPED_BYTES);
			assertThat(copyWriter.problem()).isNull();
		}
	}

	@Test
	void letterOfWhichTheStubIsTooLargeIsHeld() {
		this.onTooLarge = TooLarge.STUB;
		this.maxPause = Duration.ofSeconds(30);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> tooLarge())) {
			Delivery delivery = publish(copyWriter, 0);

			QueueApp.eventually().until(() -> delivery.state() == DeliveryState.COPY_FAILED);
			assertThat(this.sent).hasSize(3);
			assertThat(copyWriter.problem()).startsWith("1 record is too large");
		}
	}

	@Test
	void recordTooLargeForItsSideTopicGoesToTheDeadLetterTopicWhole() {
		this.fallback = this.destination;
		this.destination = new Destination(Destination.Kind.SIDE, "orders-retry");
		this.onTooLarge = TooLarge.STUB;
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> (call <= 2) ? tooLarge() : null)) {
			awaitSettled(publish(copyWriter, 0));

			assertThat(this.sent).extracting(ProducerRecord::topic)
				.containsExactly("orders-retry", "orders-retry", "orders-dlq");
			assertThat(this.sent.get(2).value()).isNotNull();
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(copyWriter.counts().published(DeadLetterReason.TOO_LARGE)).isOne());
			assertThat(copyWriter.counts().copied(Destination.Kind.SIDE)).isZero();
			assertThat(copyWriter.counts().waiting()).isZero();
		}
	}

	@Test
	void problemForgetsLettersThatWereLetGo() {
		this.maxPause = Duration.ofSeconds(30);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> tooLarge())) {
			Delivery large = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> copyWriter.problem() != null);

			assertThat(large.releaseIfIdle()).isTrue();

			assertThat(copyWriter.problem()).isNull();
		}
	}

	@Test
	void heldLettersAreLetGoByADrain() {
		this.firstPause = Duration.ofSeconds(30);
		this.maxPause = Duration.ofSeconds(30);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> new KafkaException("away"))) {
			Delivery first = publish(copyWriter, 0);
			Delivery second = publish(copyWriter, 1);
			QueueApp.eventually()
				.until(() -> first.state() == DeliveryState.COPY_FAILED && second.state() == DeliveryState.COPY_FAILED);

			assertThat(first.releaseIfIdle()).isTrue();
			assertThat(second.releaseIfIdle()).isTrue();

			assertThat(this.range.outstanding()).isZero();
		}
	}

	@Test
	void letterLetGoWhileItWasHeldIsNotWritten() {
		this.firstPause = Duration.ofSeconds(1);
		this.maxPause = Duration.ofSeconds(1);
		try (KafkaCopyWriter copyWriter = copyWriter((call) -> (call == 1) ? new KafkaException("away") : null)) {
			Delivery delivery = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> delivery.state() == DeliveryState.COPY_FAILED);
			delivery.releaseIfIdle();

			QueueApp.eventually().until(() -> copyWriter.counts().waiting() == 0);
			assertThat(this.sent).hasSize(1);
			assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		}
	}

	/*
	 * An operator had the record tried again while its letter was held, and it failed.
	 */
	@Test
	void recordThatIsDeadLetteredTwiceIsWrittenOnce() {
		this.firstPause = Duration.ofSeconds(1);
		this.maxPause = Duration.ofSeconds(1);
		Producer<byte[], byte[]> slow = mock();
		given(slow.send(any(), any())).willAnswer((call) -> {
			this.callbacks.add(call.getArgument(1));
			if (this.callbacks.size() == 1) {
				throw new KafkaException("away");
			}
			return null;
		});
		try (KafkaCopyWriter copyWriter = copyWriter(slow, (source, topic, kind) -> {
		})) {
			Delivery delivery = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> delivery.state() == DeliveryState.COPY_FAILED);
			delivery.move(DeliveryState.COPY_FAILED, DeliveryState.DECIDING);
			delivery.runReleaseAction();
			delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING);
			publish(copyWriter, delivery);
			Delivery last = publish(copyWriter, 1);

			QueueApp.eventually().until(() -> this.callbacks.size() >= 3);
			this.callbacks.forEach((callback) -> callback.onCompletion(null, null));
			awaitSettled(delivery);
			awaitSettled(last);
			assertThat(this.callbacks).hasSize(3);
			QueueApp.eventually().untilAsserted(() -> assertThat(copyWriter.counts().waiting()).isZero());
		}
	}

	/*
	 * Kafka's producer may be of no use for good, for instance if it was not let in when
	 * it asked for its id.
	 */
	@Test
	void letterIsWrittenByANewProducerIfTheOldOneIsOfNoUse() {
		Producers producers = new Producers(new TimeoutException("Expiring 1 record"));
		try (KafkaCopyWriter copyWriter = new KafkaCopyWriter(settings(), producers, (source, topic, kind) -> {
		}, TimeSource.SYSTEM)) {
			awaitSettled(publish(copyWriter, 0));

			assertThat(producers.renewals).hasValue(1);
		}
	}

	@Test
	void producerIsKeptWhileARightIsMissing() {
		Producers producers = new Producers(new TopicAuthorizationException("orders-dlq"));
		try (KafkaCopyWriter copyWriter = new KafkaCopyWriter(settings(), producers, (source, topic, kind) -> {
		}, TimeSource.SYSTEM)) {
			Delivery delivery = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> copyWriter.counts().failures() > 2);

			assertThat(producers.renewals).hasValue(0);
			delivery.release();
		}
	}

	@Test
	void drainWaitsForTheAnswerOfTheBroker() {
		Producer<byte[], byte[]> silent = mock();
		given(silent.send(any(), any())).willAnswer((call) -> {
			this.callbacks.add(call.getArgument(1));
			return null;
		});
		try (KafkaCopyWriter copyWriter = copyWriter(silent, (source, topic, kind) -> {
		})) {
			Delivery delivery = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> this.callbacks.size() == 1);
			assertThat(delivery.releaseIfIdle()).isFalse();

			this.callbacks.get(0).onCompletion(null, null);

			assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		}
	}

	/*
	 * The producer threw, so that the letter is held, and had taken the record after all.
	 */
	@Test
	void heldLetterIsSettledByALateAnswerAndNotWrittenAgain() {
		this.firstPause = Duration.ofSeconds(1);
		this.maxPause = Duration.ofSeconds(1);
		Producer<byte[], byte[]> throwing = mock();
		given(throwing.send(any(), any())).willAnswer((call) -> {
			this.callbacks.add(call.getArgument(1));
			if (this.callbacks.size() == 1) {
				throw new KafkaException("refused");
			}
			return null;
		});
		try (KafkaCopyWriter copyWriter = copyWriter(throwing, (source, topic, kind) -> {
		})) {
			Delivery delivery = publish(copyWriter, 0);
			QueueApp.eventually().until(() -> delivery.state() == DeliveryState.COPY_FAILED);

			this.callbacks.get(0).onCompletion(null, null);

			assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
			awaitSettled(publish(copyWriter, 1, () -> this.callbacks.get(1).onCompletion(null, null)));
			assertThat(this.callbacks).hasSize(2);
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(copyWriter.counts().published(DeadLetterReason.NACK)).isEqualTo(2));
		}
	}

	private Delivery publish(KafkaCopyWriter copyWriter, long offset, Runnable answer) {
		Delivery delivery = publish(copyWriter, offset);
		QueueApp.eventually().until(() -> this.callbacks.size() > offset);
		answer.run();
		return delivery;
	}

	private Delivery publish(KafkaCopyWriter copyWriter, long offset) {
		Delivery delivery = this.range.admit(Records.record(Records.partition(0), offset, 10), RecordContext.DEFAULT,
				0);
		delivery.move(DeliveryState.QUEUED, DeliveryState.COPYING);
		publish(copyWriter, delivery);
		return delivery;
	}

	private void publish(KafkaCopyWriter copyWriter, Delivery delivery) {
		copyWriter.publish(delivery, new Failure(DeadLetterReason.NACK, 1, new IllegalStateException("of the handler")),
				this.destination);
	}

	/** The writer updates its counts and its problem a moment later. */
	private static void awaitSettled(Delivery delivery) {
		QueueApp.eventually().until(() -> delivery.state() == DeliveryState.COPIED);
	}

	private static List<String> headers(ProducerRecord<byte[], byte[]> record) {
		List<String> names = new ArrayList<>();
		record.headers().forEach((header) -> names.add(header.key()));
		return names;
	}

	private static Throwable missingLibrary() {
		return new NoClassDefFoundError("org/xerial/snappy/Snappy");
	}

	private static Throwable tooLarge() {
		return new RecordTooLargeException("as the broker says");
	}

	private KafkaCopyWriter copyWriter(Answer answer) {
		return copyWriter(answer, (source, topic, kind) -> {
		});
	}

	private KafkaCopyWriter copyWriter(Answer answer, CopyTopics topics) {
		Producer<byte[], byte[]> producer = mock();
		given(producer.send(any(), any())).willAnswer((call) -> {
			this.sent.add(call.getArgument(0));
			Throwable error = answer.to(this.sent.size());
			if (error instanceof RecordTooLargeException ex && !(error instanceof Untold)) {
				call.<Callback>getArgument(1).onCompletion(null, ex);
				return null;
			}
			if (error != null) {
				throw error;
			}
			call.<Callback>getArgument(1).onCompletion(null, null);
			return null;
		});
		return copyWriter(producer, topics);
	}

	private KafkaCopyWriter copyWriter(Producer<byte[], byte[]> producer, CopyTopics topics) {
		// Compression does not help: the library of one is missing, the other saves
		// nothing.
		return new KafkaCopyWriter(settings(), (name, compression) -> switch (compression) {
			case CONFIGURED -> producer;
			case ZSTD -> throw new KafkaException(new UnsatisfiedLinkError("zstd"));
			case GZIP -> throw new RecordTooLargeException("Still too large");
		}, topics, TimeSource.SYSTEM);
	}

	private CopySettings settings() {
		return new CopySettings("orders", "group", (delivery) -> this.fallback, (topic) -> {
		}, this.onTooLarge, true, this.firstPause, this.maxPause);
	}

	/** A producer that always fails, until it is renewed. */
	private static final class Producers implements CopyProducers {

		private final Exception error;

		private final AtomicInteger renewals = new AtomicInteger();

		Producers(Exception error) {
			this.error = error;
		}

		@Override
		public Producer<byte[], byte[]> of(String topic, Compression compression) {
			Producer<byte[], byte[]> producer = mock();
			Exception answer = (this.renewals.get() == 0) ? this.error : null;
			given(producer.send(any(), any())).willAnswer((call) -> {
				call.<Callback>getArgument(1).onCompletion(null, answer);
				return null;
			});
			return producer;
		}

		@Override
		public void reset() {
			this.renewals.incrementAndGet();
		}

	}

	/** What becomes of a write. */
	private interface Answer {

		@Nullable Throwable to(int call);

	}

	/** Too large, and not willing to say so. */
	private static final class Untold extends RecordTooLargeException {

		private static final long serialVersionUID = 1;

		@Override
		public String getMessage() {
			throw new IllegalStateException("No message");
		}

	}

}
