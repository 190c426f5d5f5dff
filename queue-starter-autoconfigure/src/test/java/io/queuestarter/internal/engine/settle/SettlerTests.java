package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.converter.MessageConversionException;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.admission.StartCheck;
import io.queuestarter.internal.engine.admission.Unblockers;
import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.SharedCall;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.handler.AttemptOpener;
import io.queuestarter.internal.engine.handler.HandlerRunner;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Environments;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Dispatcher, runner, settler and retries on the test's thread, with a clock and a timer
 * that the test moves. Three attempts, 100 ms and 200 ms apart, each up to 30 s.
 */
class SettlerTests {

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final Outcomes outcomes = new Outcomes(List.of(), new RecordJournal());

	private final AtomicReference<Throwable> outOfMemory = new AtomicReference<>();

	private final List<Failure> parked = new ArrayList<>();

	private final List<Destination> destinations = new ArrayList<>();

	private Circuits circuits = Trust.circuits();

	private final List<Attempt> attempts = new ArrayList<>();

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(2, 0, Runnable::run, this::run, () -> {
	});

	private final PartitionRange range = Records.range(this.dispatcher);

	private final StuckHandlers stuckHandlers = new StuckHandlers(this.dispatcher, Duration.ofSeconds(5), 1,
			this.clock);

	private ExceptionTypes exceptions = new ExceptionTypes(List.of(), List.of());

	private ParkedRecords parkedRecords;

	private Routes routes;

	private Settler settler = settler((delivery, failure, destination) -> {
		this.parked.add(failure);
		this.destinations.add(destination);
	});

	private Handler handler = (attempt) -> {
	};

	private Deserializer<?> values = new ByteArrayDeserializer();

	@Test
	void successSettles() {
		Delivery delivery = dispatch();

		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.outcomes.acknowledgedCount()).isOne();
		assertThat(this.range.ledger().advance()).isOne();
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void failureIsTriedAgainAfterTheBackoffAndDeadLetteredInTheEnd() {
		IllegalStateException error = new IllegalStateException("down");
		this.handler = (attempt) -> {
			throw new ListenerExecutionFailedException("Spring's wrapping", error);
		};

		Delivery delivery = dispatch();
		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(delivery.failures().lastError()).contains("IllegalStateException at ");
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofMillis(100).toNanos());
		passTime(Duration.ofMillis(99));
		assertThat(this.attempts).hasSize(1);
		passTime(Duration.ofMillis(1));
		assertThat(this.attempts).hasSize(2);
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofMillis(200).toNanos());
		passTime(Duration.ofMillis(200));

		assertThat(this.attempts).extracting(Attempt::attempt).containsExactly(1, 2, 3);
		assertThat(this.parked).containsExactly(new Failure(DeadLetterReason.RETRIES_EXHAUSTED, 3, error));
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPYING);
		assertThat(this.outcomes.retriedCount()).isEqualTo(2);
		assertThat(this.range.ledger().advance()).isZero();
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void recordThatSucceedsInTheEndIsNotDeadLettered() {
		this.handler = (attempt) -> {
			if (attempt.attempt() < 3) {
				throw new IllegalStateException("down");
			}
		};
		Delivery delivery = dispatch();

		passTime(Duration.ofSeconds(1));
		passTime(Duration.ofSeconds(1));

		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.parked).isEmpty();
	}

	@Test
	void rejectExceptionDeadLettersAtOnce() {
		QueueRejectException error = new QueueRejectException("no such order");
		this.handler = (attempt) -> {
			throw new ListenerExecutionFailedException("Spring's wrapping", error);
		};

		dispatch();

		assertThat(this.parked).containsExactly(new Failure(DeadLetterReason.NACK, 1, error));
	}

	@Test
	void exceptionThatIsNotRetryableDeadLettersAtOnce() {
		IllegalStateException error = new IllegalStateException("card expired");
		refuse(IllegalStateException.class);
		this.handler = (attempt) -> {
			throw new ListenerExecutionFailedException("Spring's wrapping", error);
		};

		dispatch();

		assertThat(this.parked).containsExactly(new Failure(DeadLetterReason.NOT_RETRYABLE, 1, error));
		assertThat(this.outcomes.retriedCount()).isZero();
	}

	@Test
	void laterAttemptThatEndsWithAnExceptionThatIsNotRetryableIsTheLast() {
		refuse(IllegalStateException.class);
		this.handler = (attempt) -> {
			throw (attempt.attempt() == 1) ? new IOException("down") : new IllegalStateException("card expired");
		};

		dispatch();
		passTime(Duration.ofMillis(100));

		assertThat(this.parked).extracting(Failure::attempts).containsExactly(2);
	}

	@Test
	void exceptionPolicyDoesNotOverrideWhatTheHandlerSays() {
		refuse(Throwable.class);
		this.handler = (attempt) -> {
			switch (attempt.attempt()) {
				case 1 -> throw new QueueRetryException(Duration.ofMinutes(1), new IOException("busy"));
				case 2 -> attempt.retryAfter(Duration.ofMinutes(1));
				default -> throw new QueueRejectException("no such order");
			}
		};

		dispatch();
		passTime(Duration.ofMinutes(1));
		passTime(Duration.ofMinutes(1));

		assertThat(this.parked).extracting(Failure::reason).containsExactly(DeadLetterReason.NACK);
	}

	@Test
	void exceptionPolicyDoesNotConcernDeserializersAndTimeouts() {
		refuse(Throwable.class);
		this.values = (Deserializer<Object>) (topic, data) -> {
			throw new IllegalStateException("no schema", new IOException("registry down"));
		};
		assertThat(dispatch().state()).isEqualTo(DeliveryState.WAITING);

		this.values = new ByteArrayDeserializer();
		this.handler = Attempt::expectAsyncResult;
		Delivery hanging = dispatch();
		this.clock.advance(Duration.ofSeconds(30));
		this.settler.runPeriodicChecks();

		assertThat(hanging.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(this.parked).isEmpty();
	}

	@Test
	void withoutDeadLettersAnExceptionThatIsNotRetryableIsTriedAgain() {
		this.exceptions = new ExceptionTypes(List.of(), List.of(IllegalStateException.class.getName()));
		this.settler = settler(null);
		this.handler = (attempt) -> {
			throw new IllegalStateException("card expired");
		};

		assertThat(dispatch().state()).isEqualTo(DeliveryState.WAITING);
	}

	@Test
	void rejectionIsLoggedIfTheRecordStays() {
		this.handler = (attempt) -> attempt.reject("no such order");
		try (LogLines lines = LogLines.of("io.queuestarter.failures", Level.WARN)) {
			dispatch();
			assertThat(lines.texts(Level.WARN)).isEmpty();

			this.settler = settler(null);
			dispatch();

			assertThat(lines.texts(Level.WARN)).singleElement()
				.asString()
				.contains("orders-0@1", "QueueRejectException", "has no dead-letter topic; next attempt in");
		}
	}

	private void refuse(Class<? extends Throwable> type) {
		this.exceptions = new ExceptionTypes(List.of(), List.of(type.getName()));
		this.settler = settler((delivery, failure, destination) -> this.parked.add(failure));
	}

	@Test
	void rejectAnswerDeadLettersAtOnce() {
		this.handler = (attempt) -> attempt.reject("no such order");

		dispatch();

		assertThat(this.parked).singleElement()
			.satisfies((failure) -> assertThat(failure.error()).hasMessage("no such order"))
			.extracting(Failure::reason)
			.isEqualTo(DeadLetterReason.NACK);
		assertThat(this.outcomes.acknowledgedCount()).isZero();
	}

	@Test
	void delayThatTheHandlerNamesIsKept() {
		this.handler = (attempt) -> attempt.retryAfter(Duration.ofMinutes(7));
		dispatch();
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofMinutes(7).toNanos());

		this.handler = (attempt) -> {
			throw new QueueRetryException(Duration.ofMinutes(3));
		};
		passTime(Duration.ofMinutes(7));
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofMinutes(3).toNanos());
		passTime(Duration.ofMinutes(3));

		assertThat(this.parked).extracting(Failure::reason).containsExactly(DeadLetterReason.RETRIES_EXHAUSTED);
		assertThat(this.parked).extracting(Failure::attempts).containsExactly(3);
	}

	@Test
	void delayOfCenturiesIsCutToADay() {
		this.handler = (attempt) -> {
			throw new QueueRetryException(Duration.ofSeconds(Long.MAX_VALUE));
		};

		Delivery delivery = dispatch();

		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofDays(1).toNanos());
	}

	@Test
	void undecodableRecordIsDeadLetteredAtOnce() {
		this.values = (Deserializer<Object>) (topic, data) -> {
			throw new IllegalArgumentException("not JSON");
		};

		dispatch();

		assertThat(this.parked).singleElement()
			.satisfies((failure) -> assertThat(failure.error()).hasRootCauseMessage("not JSON"))
			.extracting(Failure::reason)
			.isEqualTo(DeadLetterReason.UNDECODABLE);
	}

	@Test
	void registryThatDoesNotAnswerLooksLikeAnOutage() {
		this.values = (Deserializer<Object>) (topic, data) -> {
			throw new IllegalStateException("no schema", new IOException("registry down"));
		};

		Delivery delivery = dispatch();
		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		for (int attempt = 1; attempt <= 10; attempt++) {
			passTime(Duration.ofSeconds(1));
		}
		assertThat(this.parked).isEmpty();
		passTime(Duration.ofHours(1));

		assertThat(this.parked).extracting(Failure::reason).containsExactly(DeadLetterReason.OUTAGE);
	}

	@Test
	void impossibleArrayIsTheRecordsFaultAndNotMemorys() {
		this.values = (Deserializer<Object>) (topic, data) -> {
			throw new OutOfMemoryError("Requested array size exceeds VM limit");
		};

		dispatch();

		assertThat(this.parked).extracting(Failure::reason).containsExactly(DeadLetterReason.UNDECODABLE);
		assertThat(this.outOfMemory).hasNullValue();
	}

	@Test
	void errorOfTheEngineStopsTheQueueAndStrandsNoRecord() {
		this.settler = settler((delivery, failure, destination) -> {
			throw new NoClassDefFoundError("snappy");
		});
		this.handler = (attempt) -> {
			throw new QueueRejectException("no");
		};

		Delivery delivery = admit();
		this.range.queues().own().get(0).submit(delivery);

		assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(this.outOfMemory.get()).isInstanceOf(NoClassDefFoundError.class);
		assertThat(this.range.ledger().advance()).isZero();
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void recordLetGoInBackoffLeavesTheTimer() {
		this.handler = (attempt) -> {
			throw new IllegalStateException("down");
		};
		Delivery delivery = dispatch();

		delivery.release();

		assertThat(this.timer.delaysNanos()).isEmpty();
	}

	@ParameterizedTest
	@MethodSource("conversionFailures")
	void recordThatDoesNotConvertIsDeadLetteredAtOnce(RuntimeException error) {
		this.handler = (attempt) -> {
			throw new ListenerExecutionFailedException("Spring's wrapping", error);
		};

		dispatch();

		assertThat(this.parked).containsExactly(new Failure(DeadLetterReason.UNPROCESSABLE, 1, error));
	}

	@ParameterizedTest
	@MethodSource("conversionFailures")
	void conversionThatFailsInsideTheHandlerIsTriedAgain(RuntimeException error) {
		this.handler = (attempt) -> {
			attempt.called();
			throw error;
		};

		assertThat(dispatch().state()).isEqualTo(DeliveryState.WAITING);

		assertThat(this.parked).isEmpty();
	}

	static Stream<RuntimeException> conversionFailures() {
		return Stream.of(new ConversionException("no", new IllegalArgumentException()),
				new MessageConversionException("no"));
	}

	@Test
	void withoutDeadLettersEveryFailureIsTriedForEver() {
		this.settler = settler(null);
		this.handler = (attempt) -> {
			if (attempt.attempt() % 2 == 0) {
				throw new QueueRejectException("no such order");
			}
			throw new IllegalStateException("down");
		};
		Delivery delivery = dispatch();

		for (int attempt = 2; attempt <= 20; attempt++) {
			passTime(Duration.ofHours(1));
			assertThat(this.attempts).hasSize(attempt);
			assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		}
		assertThat(this.range.ledger().advance()).isZero();
	}

	@Test
	void timeoutAnswersAndALateSuccessIsCountedAndIgnored() {
		List<Object> seen = new ArrayList<>();
		this.handler = (attempt) -> {
			this.clock.advance(Duration.ofSeconds(30));
			// AssertJ stands for the handler's code, because frames of this package are
			// skipped.
			assertThatNoException().isThrownBy(this.settler::runPeriodicChecks);
			seen.addAll(
					List.of(attempt.isCancelled(), Thread.currentThread().isInterrupted(), this.dispatcher.inFlight()));
		};

		Delivery delivery = dispatch();

		assertThat(seen).containsExactly(true, true, 1);
		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(delivery.failures().lastError()).contains("TimeoutException at org.assertj.");
		assertThat(this.outcomes.timedOutCount()).isOne();
		assertThat(this.outcomes.lateCount()).isOne();
		assertThat(this.outcomes.acknowledgedCount()).isZero();
		assertThat(Thread.currentThread().isInterrupted()).isFalse();
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void timeoutCancelsAnAsynchronousCallSoThatItDoesNotRunBesideItsRetry() {
		this.handler = Attempt::expectAsyncResult;
		Delivery delivery = dispatch();

		this.clock.advance(Duration.ofSeconds(30));
		this.settler.runPeriodicChecks();

		assertThat(this.attempts).singleElement().matches(Attempt::isCancelled);
		assertThat(delivery.failures().lastError()).as("without the stack of the timer").endsWith("TimeoutException");
	}

	@Test
	void slotThatABatchHasNotUsedIsFreed() {
		this.handler = Attempt::expectAsyncResult;
		int slot = dispatch().attempt().hold().slot();

		this.settler.slotUnused(slot);

		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void attemptWithinItsTimeIsNotTimedOut() {
		this.handler = Attempt::expectAsyncResult;
		Delivery delivery = dispatch();

		this.clock.advance(Duration.ofSeconds(30).minusNanos(1));
		this.settler.runPeriodicChecks();

		assertThat(delivery.state()).isEqualTo(DeliveryState.IN_FLIGHT);
		assertThat(this.outcomes.timedOutCount()).isZero();
	}

	@Test
	void handlerThatHasAnsweredIsCancelledAtItsDeadlineAndLosesItsPlace() {
		List<String> seen = new ArrayList<>();
		this.handler = (attempt) -> {
			attempt.ack();
			for (Duration time : List.of(Duration.ofSeconds(30).minusNanos(1), Duration.ofNanos(1),
					Duration.ofSeconds(5).minusNanos(1), Duration.ofNanos(1))) {
				this.clock.advance(time);
				this.settler.runPeriodicChecks();
				seen.add("cancelled " + attempt.isCancelled() + ", interrupted "
						+ Thread.currentThread().isInterrupted() + ", in flight " + this.dispatcher.inFlight()
						+ ", leaked " + this.stuckHandlers.leaked());
			}
		};

		Delivery delivery = dispatch();
		this.settler.runPeriodicChecks();

		assertThat(seen).containsExactly("cancelled false, interrupted false, in flight 1, leaked 0",
				"cancelled true, interrupted true, in flight 1, leaked 0",
				"cancelled true, interrupted true, in flight 1, leaked 0",
				"cancelled true, interrupted true, in flight 0, leaked 1");
		assertThat(this.stuckHandlers.leaked()).isZero();
		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.outcomes.acknowledgedCount()).isOne();
		assertThat(this.outcomes.timedOutCount()).isZero();
		assertThat(this.outcomes.lateCount()).as("its answer counted").isZero();
		assertThat(this.outcomes.retriedCount()).isZero();
		assertThat(this.dispatcher.inFlight()).isZero();
		assertThat(Thread.currentThread().isInterrupted()).isFalse();
	}

	@Test
	void handlerThatAskedForAnotherAttemptIsCancelledAtItsDeadlineWhateverTheNextDoes() {
		this.handler = (attempt) -> {
			if (attempt.attempt() == 1) {
				attempt.retryAfter(Duration.ZERO);
				passTime(Duration.ofSeconds(30));
				this.settler.runPeriodicChecks();
			}
		};

		Delivery delivery = dispatch();

		assertThat(this.attempts).extracting(Attempt::isCancelled).containsExactly(true, false);
		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.outcomes.timedOutCount()).isZero();
	}

	@Test
	void handlerThatHasAnsweredAndReturnedIsNotCancelled() {
		this.handler = Attempt::ack;
		dispatch();

		this.clock.advance(Duration.ofHours(1));
		this.settler.runPeriodicChecks();

		assertThat(this.attempts).noneMatch(Attempt::isCancelled);
	}

	/*
	 * Of a handler that was cancelled twice, at the same moment by two threads, one place
	 * is taken and given back.
	 */
	@Test
	void handlerThatIsToldTwiceLosesItsPlaceOnce() {
		this.handler = (attempt) -> {
			this.stuckHandlers.add(attempt, this.clock.nanoTime());
			this.stuckHandlers.add(attempt, this.clock.nanoTime());
			this.clock.advance(Duration.ofSeconds(5));
			this.stuckHandlers.cancelAndRelease(this.clock.nanoTime(), this.outcomes::stuck);
		};

		dispatch();
		this.stuckHandlers.cancelAndRelease(this.clock.nanoTime(), this.outcomes::stuck);

		assertThat(this.stuckHandlers.leaked()).isZero();
	}

	@Test
	void recordThatBlocksGoesFromItsBackOffToTheSideTopic() {
		this.settler = settler((delivery, failure, destination) -> this.destinations.add(destination));
		this.handler = (attempt) -> {
			throw new IllegalStateException("down");
		};
		Delivery delivery = dispatch();
		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);

		assertThat(this.settler.interventions().moveAside(delivery, this.routes.side(delivery))).isTrue();

		passTime(Duration.ofSeconds(1));
		assertThat(this.attempts).hasSize(1);
		assertThat(this.destinations).containsExactly(new Destination(Kind.SIDE, "orders-side", 0, 0));
		assertThat(this.settler.interventions().moveAside(delivery, this.routes.side(delivery))).isFalse();
	}

	/*
	 * A retry may start after the consumer thread has chosen its record.
	 */
	@Test
	void attemptIsMovedAsideOnlyAfterHalfOfItsTime() {
		this.handler = Attempt::expectAsyncResult;
		Delivery delivery = dispatch();

		for (Destination destination : List.of(this.routes.side(delivery), this.routes.deadLetter(delivery))) {
			assertThat(this.settler.interventions().moveAside(delivery, destination)).isFalse();
		}
		assertThat(this.attempts).noneMatch(Attempt::isCancelled);

		this.clock.advance(Duration.ofSeconds(15));
		assertThat(this.settler.interventions().moveAside(delivery, this.routes.side(delivery))).isTrue();
		assertThat(this.attempts).singleElement().matches(Attempt::isCancelled);
	}

	/*
	 * Its first place in the queue is still there when it gets the second.
	 */
	@Test
	void recordThatIsRetriedInsteadOfDeadLetteredTimesOutLikeOthers() {
		this.handler = Attempt::expectAsyncResult;
		this.range.queues().pause(true);
		Delivery delivery = dispatch();
		Destination letters = new Destination(Kind.DEAD_LETTER, "orders-dlq");
		assertThat(this.settler.interventions().deadLetter(delivery, letters, "test")).isTrue();
		delivery.move(DeliveryState.COPYING, DeliveryState.COPY_FAILED);
		assertThat(this.settler.interventions().retry(delivery, "test")).isTrue();
		this.range.queues().pause(false);
		assertThat(delivery.state()).isEqualTo(DeliveryState.IN_FLIGHT);
		assertThat(this.dispatcher.inFlight()).isOne();

		this.clock.advance(Duration.ofSeconds(30));
		this.settler.runPeriodicChecks();

		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void recordOfAPausedPartitionIsNotMoved() {
		this.settler = settler((delivery, failure, destination) -> this.destinations.add(destination));
		this.handler = (attempt) -> {
			throw new IllegalStateException("down");
		};
		Delivery delivery = this.range.admit(Records.record(Records.partition(0), 0, 1 << 20), RecordContext.DEFAULT,
				this.clock.nanoTime());
		this.range.queues().own().get(0).submit(delivery);
		this.range.queues().pause(true);
		passTime(Duration.ofMillis(100));
		assertThat(delivery.state()).isEqualTo(DeliveryState.QUEUED);
		PartitionUnblocker unblocker = Unblockers.unordered(new Lane(this.dispatcher, this.circuits, this.parkedRecords,
				this.routes, this.settler, Duration.ofSeconds(30), null, false, null, null, null), this.clock);
		this.range.ranges().setBacklogs(unblocker.strategies().open(this.range, Progress.UNKNOWN));

		passTime(Duration.ofSeconds(1));
		unblocker.unblockIfDue(List.of(this.range), this.clock.nanoTime());
		assertThat(this.destinations).isEmpty();

		this.range.queues().pause(false);
	}

	@Test
	void lastTimeoutDeadLetters() {
		this.handler = Attempt::expectAsyncResult;
		dispatch();

		for (int attempt = 1; attempt <= 3; attempt++) {
			passTime(Duration.ofMinutes(30));
			this.settler.runPeriodicChecks();
			passTime(Duration.ofSeconds(1));
		}

		assertThat(this.attempts).hasSize(3);
		assertThat(this.parked).extracting(Failure::reason).containsExactly(DeadLetterReason.TIMEOUT);
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void timeoutsAreToldOnceInTenSeconds() {
		this.handler = Attempt::expectAsyncResult;
		try (LogLines lines = LogLines.of("io.queuestarter.failures", Level.INFO)) {
			for (int record = 0; record < 3; record++) {
				dispatch();
				dispatch();
				passTime(Duration.ofSeconds(30));
				this.settler.runPeriodicChecks();
				this.range.ledger().forEachOutstanding(Delivery::release);
			}

			assertThat(lines.texts(Level.WARN)).hasSize(3);
			assertThat(lines.texts(Level.WARN).get(0)).startsWith("Queue 'orders': orders-0@")
				.contains(" attempt 1 timed out; next attempt in ");
			assertThat(lines.texts(Level.WARN).get(1))
				.endsWith(" ms (counted as an outage), and 1 more since the last such line");
			assertThat(lines.stacks(Level.WARN)).isZero();
		}
	}

	@Test
	void startsThatFailAreToldOnceInTenSecondsAndTriedAgain() {
		try (LogLines lines = LogLines.of("io.queuestarter.settle", Level.WARN)) {
			for (int record = 0; record < 100; record++) {
				this.settler.notStarted(admit(), new IllegalStateException("breaker"));
			}

			assertThat(lines.texts(Level.WARN)).hasSize(1);
			assertThat(this.timer.delaysNanos()).hasSize(100);
		}
	}

	@Test
	void handlersThatDoNotEndAreTold() {
		this.handler = (attempt) -> {
			this.stuckHandlers.add(attempt, this.clock.nanoTime());
			this.clock.advance(Duration.ofSeconds(5));
			this.stuckHandlers.cancelAndRelease(this.clock.nanoTime(), this.outcomes::stuck);
		};
		try (LogLines lines = LogLines.of("io.queuestarter.settle", Level.WARN)) {
			dispatch();

			assertThat(lines.texts(Level.WARN)).singleElement()
				.asString()
				.endsWith("attempt 1 ignored cancellation; its slot was released (1 of 1 allowed)");
		}
	}

	@Test
	void answerThatComesLaterKeepsItsSlotUntilItComes() {
		this.handler = Attempt::expectAsyncResult;
		Delivery delivery = dispatch();
		assertThat(delivery.state()).isEqualTo(DeliveryState.IN_FLIGHT);
		assertThat(this.dispatcher.inFlight()).isOne();

		this.attempts.get(0).ack();
		this.attempts.get(0).ack();
		this.attempts.get(0).reject("too late");

		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.dispatcher.inFlight()).isZero();
		assertThat(this.outcomes.acknowledgedCount()).isOne();
		assertThat(this.outcomes.lateCount()).isZero();
		assertThat(this.parked).isEmpty();
	}

	@Test
	void exceptionAfterAnAnswerChangesNothing() {
		this.handler = (attempt) -> {
			attempt.expectAsyncResult();
			attempt.ack();
			throw new IllegalStateException("after the answer");
		};

		Delivery delivery = dispatch();

		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.outcomes.retriedCount()).isZero();
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@ParameterizedTest
	@MethodSource("outOfMemoryErrors")
	void outOfMemoryNeitherSettlesNorDeadLetters(Exception wrapping) {
		this.handler = (attempt) -> {
			throw wrapping;
		};

		Delivery delivery = dispatch();

		assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(this.outOfMemory.get()).isSameAs(wrapping);
		assertThat(this.parked).isEmpty();
		assertThat(this.timer.delaysNanos()).isEmpty();
		assertThat(this.outcomes.acknowledgedCount()).isZero();
		assertThat(this.range.ledger().advance()).isZero();
		assertThat(this.dispatcher.inFlight()).isZero();
		assertThat(Thread.currentThread().isInterrupted()).isFalse();
	}

	static Stream<Exception> outOfMemoryErrors() {
		OutOfMemoryError error = new OutOfMemoryError("Java heap space");
		return Stream.of(new IllegalStateException("Unexpected handler error", error), new CompletionException(error),
				new ListenerExecutionFailedException("failed", new QueueRejectException("rejected", error)),
				new QueueRetryException(Duration.ZERO, new RuntimeException(new RuntimeException(error))));
	}

	@Test
	void bareOutOfMemoryErrorNeitherSettlesNorDeadLetters() {
		OutOfMemoryError error = new OutOfMemoryError("Java heap space");
		this.handler = (attempt) -> {
			throw error;
		};

		assertThat(dispatch().state()).isEqualTo(DeliveryState.RELEASED);

		assertThat(this.outOfMemory.get()).isSameAs(error);
	}

	@Test
	void stackOverflowIsAFailureLikeAnyOther() {
		this.handler = (attempt) -> {
			throw new IllegalStateException("Unexpected handler error", new StackOverflowError());
		};

		Delivery delivery = dispatch();

		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(delivery.failures().lastError()).contains("StackOverflowError at ");
		assertThat(this.outOfMemory.get()).isNull();
	}

	@Test
	void checkedExceptionIsAFailureLikeAnyOther() {
		this.handler = (attempt) -> {
			throw new IOException("down");
		};

		assertThat(dispatch().state()).isEqualTo(DeliveryState.WAITING);
	}

	@Test
	void recordLetGoInFlightIsCountedAndItsAnswerIsLate() {
		this.handler = Attempt::expectAsyncResult;
		Delivery delivery = dispatch();

		delivery.release();
		assertThat(this.outcomes.abandonedCount()).isOne();
		assertThat(this.dispatcher.inFlight()).isZero();
		this.attempts.get(0).ack();

		assertThat(this.outcomes.lateCount()).isOne();
		assertThat(this.outcomes.acknowledgedCount()).isZero();
		assertThat(this.range.ledger().advance()).isZero();
	}

	@Test
	void recordLetGoDuringItsBackoffIsNotTriedAgain() {
		this.handler = (attempt) -> {
			throw new IllegalStateException("down");
		};
		Delivery delivery = dispatch();

		delivery.release();
		passTime(Duration.ofHours(1));

		assertThat(this.attempts).hasSize(1);
		assertThat(this.range.ledger().settled()).isZero();
	}

	@Test
	void failureWhileTheApplicationClosesLetsTheRecordGo() {
		this.handler = (attempt) -> {
			throw new IllegalStateException("down");
		};
		this.timer.shutdown();

		Delivery delivery = dispatch();

		assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void batchThatIsBusyAsAWholeKeepsItsDelay() {
		this.handler = (attempt) -> {
			attempt.expectAsyncResult();
			this.settler.failedTogether(attempt,
					new IllegalStateException(new QueueBusyException(Duration.ofSeconds(7), null)));
		};

		assertThat(dispatch().failures().lastDecision()).isEqualTo("not counted: the service is busy");
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofSeconds(7).toNanos());
	}

	@Test
	void recordOfABatchThatFailedAsAWholeIsTriedAgainWithTheSameNumber() {
		CircuitBreakerRegistry breakers = CircuitBreakerRegistry
			.of(CircuitBreakerConfig.custom().minimumNumberOfCalls(1).build());
		breakers.circuitBreaker("batch");
		this.circuits = new Circuits(new OutageSettings("batch", null), breakers, null, this.clock);
		this.handler = (attempt) -> {
			if (this.attempts.size() <= 2) {
				attempt.expectAsyncResult();
				this.settler.failedTogether(attempt, new IllegalStateException("batch"));
			}
		};

		Delivery delivery = dispatch();
		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(delivery.hasFailed()).isFalse();
		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofMillis(100).toNanos());
		passTime(Duration.ofMillis(100));
		passTime(Duration.ofMillis(100));

		assertThat(this.attempts).extracting(Attempt::attempt).containsExactly(1, 1, 1);
		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.circuits.isPaused()).isFalse();
		assertThat(this.outcomes.retriedCount()).isEqualTo(2);
	}

	@Test
	void batchThatFailsAsAWholeMayNameTheDelay() {
		this.handler = (attempt) -> {
			attempt.expectAsyncResult();
			this.settler.failedTogether(attempt, new QueueRetryException(Duration.ofSeconds(7)));
		};

		dispatch();

		assertThat(this.timer.delaysNanos()).containsExactly(Duration.ofSeconds(7).toNanos());
	}

	@Test
	void recordThatItsBatchDidNotReachRunsAgainAtOnceWithTheSameNumber() {
		this.handler = (attempt) -> {
			if (this.attempts.size() == 1) {
				attempt.expectAsyncResult();
				this.settler.notReached(attempt);
			}
		};

		Delivery delivery = dispatch();

		assertThat(this.attempts).extracting(Attempt::attempt).containsExactly(1, 1);
		assertThat(this.attempts).extracting(Attempt::delivery).containsOnly(delivery);
		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.timer.delaysNanos()).isEmpty();
	}

	@Test
	void recordThatWasLetGoWhileItsBatchRanDoesNotRunAgain() {
		this.handler = (attempt) -> {
			attempt.expectAsyncResult();
			attempt.delivery().release();
			this.settler.notReached(attempt);
			this.settler.failedTogether(attempt, new IllegalStateException("batch"));
		};

		Delivery delivery = dispatch();

		assertThat(this.attempts).hasSize(1);
		assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(this.dispatcher.inFlight()).isZero();
	}

	@Test
	void timeoutOfABatchIsNoneOfItsRecords() {
		this.handler = (attempt) -> {
			if (this.attempts.size() == 1) {
				attempt.enterBatch(() -> {
				}, new SharedCall());
				attempt.expectAsyncResult();
			}
		};
		Delivery delivery = dispatch();

		passTime(Duration.ofSeconds(30));
		this.settler.runPeriodicChecks();
		assertThat(delivery.state()).isEqualTo(DeliveryState.WAITING);
		assertThat(delivery.hasFailed()).isFalse();
		assertThat(this.outcomes.timedOutCount()).isOne();
		passTime(Duration.ofMillis(100));

		assertThat(this.attempts).extracting(Attempt::attempt).containsExactly(1, 1);
		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
	}

	private Delivery admit() {
		long offset = this.range.ledger().next();
		return this.range.admit(Records.record(Records.partition(0), offset, 10), RecordContext.DEFAULT,
				this.clock.nanoTime());
	}

	private Delivery dispatch() {
		Delivery delivery = admit();
		this.range.queues().own().get(0).submit(delivery);
		return delivery;
	}

	private void passTime(Duration duration) {
		this.clock.advance(duration);
		this.timer.runDue();
	}

	private boolean run(Delivery delivery, int slot) {
		RecordDecoder decoder = new RecordDecoder(PartDecoder.single("key", new ByteArrayDeserializer()),
				PartDecoder.single("value", this.values), false, true);
		return new HandlerRunner(decoder, (record, acknowledgment, consumer) -> {
			Attempt attempt = (Attempt) Objects.requireNonNull(acknowledgment);
			this.attempts.add(attempt);
			call(attempt);
		}, new MockConsumer<>("earliest"),
				new AttemptOpener(this.settler, this.clock, () -> Duration.ofSeconds(30), Duration.ofSeconds(30),
						new StartCheck(this.dispatcher, this.circuits, this.parkedRecords, this.stuckHandlers, null,
								new FreezeDetector(this.clock), null, null, null),
						(first) -> {
						}),
				Environments.PLAIN)
			.run(delivery, slot);
	}

	private void call(Attempt attempt) {
		try {
			this.handler.handle(attempt);
		}
		catch (Exception ex) {
			SettlerTests.<RuntimeException>sneak(ex);
		}
	}

	@SuppressWarnings("unchecked")
	private static <E extends Exception> void sneak(Exception error) throws E {
		throw (E) error;
	}

	private Settler settler(@Nullable CopyWriter deadLetters) {
		Backoff backoff = new Backoff(Duration.ofMillis(100), 2, Duration.ofSeconds(1), 1, () -> 1);
		SideTopics sideTopics = new SideTopics("{topic}-side", "orders"::equals);
		sideTopics.markExisting("orders", 1);
		Routes routes = new Routes(sideTopics, (deadLetters != null) ? "{topic}-dlq" : null);
		this.parkedRecords = new ParkedRecords(this.timer, this.dispatcher,
				new LaneLimits(this.dispatcher, this.circuits, this.clock), this.clock);
		this.routes = routes;
		return new Settler("orders", new FailureRule(3, Duration.ofHours(1), this.exceptions, Holding.OFF), backoff,
				routes, (deadLetters != null) ? deadLetters : (delivery, failure, destination) -> {
					throw new IllegalStateException("Nowhere to go");
				}, this.dispatcher, new ConcurrencyLimit(this.dispatcher, false, 0), this.parkedRecords,
				this.stuckHandlers, this.outcomes, this.clock, this.outOfMemory::set);
	}

	private interface Handler {

		void handle(Attempt attempt) throws Exception;

	}

}
