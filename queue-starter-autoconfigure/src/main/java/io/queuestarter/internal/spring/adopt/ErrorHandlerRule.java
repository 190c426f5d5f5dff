package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.CommonLoggingErrorHandler;
import org.springframework.kafka.listener.ConsumerAwareRecordRecoverer;
import org.springframework.kafka.listener.ContainerPausingBackOffHandler;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultBackOffHandler;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.ErrorHandlingUtils;
import org.springframework.kafka.listener.RetryListener;
import org.springframework.kafka.support.serializer.DeserializationException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.BackOffExecution;
import org.springframework.util.backoff.FixedBackOff;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.deadletter.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.settle.ListenerDecisions;

/**
 * Decides about a failed record as a {@link DefaultErrorHandler} does, with its back-off,
 * fatal exceptions, retry listeners and recoverer. The handler itself counts by thread
 * and sleeps, but a retry runs on any worker and waits without one. <em>Thread-safe.</em>
 */
final class ErrorHandlerRule {

	private static final Logger LOGGER = LoggerFactory.getLogger(ErrorHandlerRule.class);

	private static final Set<String> DECIDING_METHODS = Set.of("handleOne", "handleRemaining", "handleBatch",
			"handleBatchAndReturnRemaining", "handle", "doHandle");

	/**
	 * Spring Kafka needs a fetch for the next attempt. Without any delay, a broken
	 * recoverer would keep a processor busy.
	 */
	static final Duration AFTER_FAILED_RECOVERY = Duration.ofMillis(100);

	private final CommonErrorHandler handler;

	private final Object tracker;

	/** Null if Spring Kafka would log and skip. */
	private final @Nullable Object recoverer;

	private final Map<Delivery, FailedRecord> records = Collections.synchronizedMap(new WeakHashMap<>());

	private final LogLimit failedRecoveries = new LogLimit(TimeSource.SYSTEM::nanoTime);

	ErrorHandlerRule(CommonErrorHandler handler) {
		this.handler = handler;
		this.tracker = PrivateField.FAILURE_TRACKER.required(
				(handler instanceof DefaultErrorHandler) ? handler : new DefaultErrorHandler(new FixedBackOff(0, 0)));
		this.recoverer = recovererOf(this.tracker);
		Stream
			.of(PrivateField.BACK_OFF, PrivateField.BACK_OFF_FUNCTION, PrivateField.NO_RETRIES,
					PrivateField.RETRY_LISTENERS, PrivateField.RESETS_ON_OTHER_EXCEPTION,
					PrivateField.RESETS_ON_FAILED_RECOVERY)
			.forEach((field) -> field.required(this.tracker));
	}

	/**
	 * The tracker wraps a simple recoverer in a lambda. Its default is a lambda that
	 * captures the tracker.
	 */
	private static @Nullable Object recovererOf(Object tracker) {
		Object recoverer = PrivateField.RECOVERER.required(tracker);
		if (recoverer.getClass().getNestHost() != tracker.getClass()) {
			return recoverer;
		}
		List<Object> captured = PrivateField.capturedBy(recoverer);
		return captured.contains(tracker) ? null
				: captured.stream()
					.filter(BiConsumer.class::isInstance)
					.findAny()
					.orElseThrow(PrivateField.RECOVERER::missing);
	}

	/** Why a handler cannot be followed, or null. */
	static @Nullable String obstacleOf(CommonErrorHandler handler) {
		Class<?> type = ClassUtils.getUserClass(handler);
		if (type == CommonLoggingErrorHandler.class) {
			return null;
		}
		if (!(handler instanceof DefaultErrorHandler)) {
			return ClassUtils.getShortName(type) + " is no DefaultErrorHandler";
		}
		for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
			if (DECIDING_METHODS.contains(method.getName())
					&& !method.getDeclaringClass().isAssignableFrom(DefaultErrorHandler.class) && ReflectionUtils
						.findMethod(DefaultErrorHandler.class, method.getName(), method.getParameterTypes()) != null) {
				return ClassUtils.getShortName(type) + " overrides " + method.getName();
			}
		}
		ErrorHandlerRule rule = new ErrorHandlerRule(handler);
		Class<?> waiting = PrivateField.BACK_OFF_HANDLER.required(rule.tracker).getClass();
		if (waiting != DefaultBackOffHandler.class && waiting != ContainerPausingBackOffHandler.class) {
			return "it has a BackOffHandler of its own";
		}
		return (rule.recoverer instanceof ConsumerAwareRecordRecoverer
				&& !(rule.recoverer instanceof DeadLetterPublishingRecoverer)) ? "its recoverer takes the Consumer"
						: null;
	}

	CommonErrorHandler handler() {
		return this.handler;
	}

	boolean hasRecoverer() {
		return this.recoverer != null;
	}

	/** The value of the header {@code kafka_deliveryAttempt}. */
	int deliveryAttempt(Delivery delivery) {
		FailedRecord failed = this.records.get(delivery);
		return 1 + ((failed != null) ? failed.attempts : delivery.history().attempts());
	}

	@SuppressWarnings("unchecked")
	List<RetryListener> listeners() {
		return (List<RetryListener>) PrivateField.RETRY_LISTENERS.required(this.tracker);
	}

	/** Returns the delay before the next call, or null if the record has ended. */
	@Nullable Duration handle(Attempt attempt, ConsumerRecord<?, ?> record, Exception error, Consumer<?, ?> consumer,
			ListenerDecisions decisions) {
		FailedRecord failed = this.records.computeIfAbsent(attempt.delivery(),
				(delivery) -> new FailedRecord(delivery.history().attempts()));
		try {
			long delay = nextDelay(failed, record, error);
			if (delay != BackOffExecution.STOP) {
				return Duration.ofMillis(delay);
			}
			end(attempt, error, recover(failed, record, error, consumer), failed.attempts, decisions);
			return null;
		}
		catch (RuntimeException ex) {
			this.failedRecoveries.warn(LOGGER, "The error handler failed for {} with {}; the record runs again",
					attempt.toString(), Errors.describe(ex));
			return AFTER_FAILED_RECOVERY;
		}
	}

	/**
	 * Settles a record that the error handler is done with, or keeps it as a dead letter.
	 */
	static void end(Attempt attempt, Exception error, boolean isRecovered, int calls, ListenerDecisions decisions) {
		Throwable cause = Failures.unwrap(error);
		if (isRecovered) {
			decisions.recovered(attempt, error);
		}
		else if (calls > 1) {
			decisions.deadLetter(attempt, error, DeadLetterReason.RETRIES_EXHAUSTED, calls);
		}
		else {
			decisions.deadLetter(attempt, error, (cause instanceof DeserializationException)
					? DeadLetterReason.UNDECODABLE
					: Failures.isUnprocessable(cause) ? DeadLetterReason.UNPROCESSABLE : DeadLetterReason.NOT_RETRYABLE,
					1);
		}
	}

	private long nextDelay(FailedRecord failed, ConsumerRecord<?, ?> record, Exception error) {
		Exception cause = Objects.requireNonNull(ErrorHandlingUtils.findRootCause(error));
		BackOffExecution execution = failed.execution;
		if (execution == null
				|| (isSet(PrivateField.RESETS_ON_OTHER_EXCEPTION) && !cause.getClass().isAssignableFrom(failed.last))) {
			BackOff backOff = backOffOf(record, cause);
			if (execution == null && isSet(PrivateField.NO_RETRIES)
					&& (ignoresFunctionWithoutRetries() || backOff.start().nextBackOff() == BackOffExecution.STOP)) {
				return BackOffExecution.STOP;
			}
			failed.attempts = (execution != null) ? 0 : failed.attempts;
			execution = backOff.start();
			// Those before a move to the side topic.
			for (int used = 0; used < failed.attempts; used++) {
				execution.nextBackOff();
			}
		}
		failed.execution = execution;
		failed.last = cause.getClass();
		failed.attempts++;
		listeners().forEach((listener) -> listener.failedDelivery(record, error, failed.attempts));
		return execution.nextBackOff();
	}

	/** The versions of Spring Kafka that ask the function then have this method. */
	private boolean ignoresFunctionWithoutRetries() {
		return !ClassUtils.hasAtLeastOneMethodWithName(this.tracker.getClass(), "isRetrying");
	}

	/** The function also knows the fatal exceptions. */
	@SuppressWarnings("unchecked")
	private BackOff backOffOf(ConsumerRecord<?, ?> record, Exception cause) {
		var function = (BiFunction<ConsumerRecord<?, ?>, Exception, @Nullable BackOff>) PrivateField.BACK_OFF_FUNCTION
			.required(this.tracker);
		return Objects.requireNonNullElse(function.apply(record, cause),
				(BackOff) PrivateField.BACK_OFF.required(this.tracker));
	}

	/** Returns false where Spring Kafka would skip the record. */
	private boolean recover(FailedRecord failed, ConsumerRecord<?, ?> record, Exception error,
			Consumer<?, ?> consumer) {
		try {
			if (hasRecoverer()) {
				((ConsumerAwareRecordRecoverer) PrivateField.RECOVERER.required(this.tracker)).accept(record, consumer,
						error);
			}
			listeners().forEach((listener) -> listener.recovered(record, error));
			return hasRecoverer();
		}
		catch (RuntimeException ex) {
			listeners().forEach((listener) -> listener.recoveryFailed(record, error, ex));
			PrivateField most = PrivateField.MAX_RECOVERY_FAILURES;
			if (most.find().isPresent() && ++failed.recoveries >= (Integer) most.required(this.tracker)) {
				return false;
			}
			if (isSet(PrivateField.RESETS_ON_FAILED_RECOVERY)) {
				failed.execution = null;
				failed.attempts = 0;
			}
			throw ex;
		}
	}

	private boolean isSet(PrivateField flag) {
		return (Boolean) flag.required(this.tracker);
	}

	/** Used by one attempt at a time. It must not refer to its key in the weak map. */
	private static final class FailedRecord {

		private @Nullable BackOffExecution execution;

		private Class<?> last = Exception.class;

		private int attempts;

		private int recoveries;

		FailedRecord(int attempts) {
			this.attempts = attempts;
		}

	}

}
