package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.CommonLoggingErrorHandler;
import org.springframework.kafka.listener.ConsumerAwareRecordRecoverer;
import org.springframework.kafka.listener.ContainerPausingBackOffHandler;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultBackOffHandler;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RetryListener;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.FixedBackOff;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Reads the back-off, recoverer and retry listeners of a {@link DefaultErrorHandler}, so
 * that a queue can emulate it for a {@code @KafkaListener}. They have no getters, so they
 * come from the private fields of its {@code FailedRecordTracker}. A handler that only
 * logs counts as one without retries. <em>Thread-safe.</em>
 */
final class ErrorHandlerSettings {

	/** A subclass that overrides one of these methods cannot be emulated. */
	private static final Set<String> DECIDING_METHODS = Set.of("handleOne", "handleRemaining", "handleBatch",
			"handleBatchAndReturnRemaining", "handleOtherException", "handle", "doHandle");

	private final CommonErrorHandler handler;

	private final Object tracker;

	/**
	 * The application's recoverer; null if Spring Kafka would log and skip the record.
	 */
	private final @Nullable Object recoverer;

	/**
	 * Also reads the fields that are needed later, so that a version of Spring Kafka that
	 * lacks one fails here, and not at the first failed record.
	 */
	ErrorHandlerSettings(CommonErrorHandler handler) {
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
	 * Finds the application's recoverer. The tracker wraps a simple recoverer in a
	 * lambda. Without a recoverer, it has a lambda that captures the tracker itself.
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

	/**
	 * The handler itself, or the current one behind a proxy such as that of
	 * {@code @RefreshScope}.
	 */
	static CommonErrorHandler current(CommonErrorHandler handler) {
		return (handler instanceof ScopedObject scoped) ? (CommonErrorHandler) scoped.getTargetObject() : handler;
	}

	CommonErrorHandler handler() {
		return this.handler;
	}

	/** Why a queue cannot emulate an error handler, or null if it can. */
	static @Nullable String obstacleOf(CommonErrorHandler given) {
		CommonErrorHandler handler = current(given);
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
		ErrorHandlerSettings settings = new ErrorHandlerSettings(handler);
		Class<?> backOffHandlerType = PrivateField.BACK_OFF_HANDLER.required(settings.tracker).getClass();
		if (backOffHandlerType != DefaultBackOffHandler.class
				&& backOffHandlerType != ContainerPausingBackOffHandler.class) {
			return "it has a BackOffHandler of its own";
		}
		return (settings.recoverer instanceof ConsumerAwareRecordRecoverer
				&& !(settings.recoverer instanceof DeadLetterPublishingRecoverer)) ? "its recoverer takes the Consumer"
						: null;
	}

	boolean hasRecoverer() {
		return this.recoverer != null;
	}

	void recover(ConsumerRecord<?, ?> record, Consumer<?, ?> consumer, Exception error) {
		if (hasRecoverer()) {
			((ConsumerAwareRecordRecoverer) PrivateField.RECOVERER.required(this.tracker)).accept(record, consumer,
					error);
		}
	}

	/**
	 * How often the recoverer may fail for one record. There is no limit in the versions
	 * of Spring Kafka that lack this setting.
	 */
	int maxRecoveryFailures() {
		PrivateField field = PrivateField.MAX_RECOVERY_FAILURES;
		return field.find().isPresent() ? (Integer) field.required(this.tracker) : Integer.MAX_VALUE;
	}

	@SuppressWarnings("unchecked")
	List<RetryListener> listeners() {
		return (List<RetryListener>) PrivateField.RETRY_LISTENERS.required(this.tracker);
	}

	/**
	 * Whether this version of Spring Kafka ignores the back-off function if the default
	 * back-off has no retries. The versions that do call it have the method {@code
	 * isRetrying}.
	 */
	boolean ignoresFunctionWithoutRetries() {
		return !ClassUtils.hasAtLeastOneMethodWithName(this.tracker.getClass(), "isRetrying");
	}

	/**
	 * The back-off for a failure. The tracker's function also covers the fatal
	 * exceptions, which get no retries.
	 */
	@SuppressWarnings("unchecked")
	BackOff backOffOf(ConsumerRecord<?, ?> record, Exception cause) {
		var function = (BiFunction<ConsumerRecord<?, ?>, Exception, @Nullable BackOff>) PrivateField.BACK_OFF_FUNCTION
			.required(this.tracker);
		return Objects.requireNonNullElse(function.apply(record, cause),
				(BackOff) PrivateField.BACK_OFF.required(this.tracker));
	}

	boolean isSet(PrivateField flag) {
		return (Boolean) flag.required(this.tracker);
	}

	/**
	 * Whether an error handler learns of a failed future. Before 4.0.7, Spring Kafka logs
	 * and skips its record.
	 */
	static boolean seesFailedResults() {
		return !String.valueOf(DefaultErrorHandler.class.getPackage().getImplementationVersion())
			.matches("3\\..*|4\\.0\\.[0-6]");
	}

}
