package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.ErrorHandlingUtils;
import org.springframework.kafka.support.serializer.DeserializationException;
import org.springframework.util.backoff.BackOff;
import org.springframework.util.backoff.BackOffExecution;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.UnacknowledgedOffsets;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.settle.ListenerDecisions;

/**
 * Emulates the {@link DefaultErrorHandler} of a {@code @KafkaListener} that runs as a
 * queue, with its back-off, fatal exceptions, retry listeners and recoverer. A record
 * that Spring Kafka would log and skip is dead-lettered.
 * <p>
 * The error handler itself cannot be called, because it counts failures by thread and
 * sleeps. In a queue, a retry runs on any worker thread, and occupies none while it
 * waits. <em>Thread-safe.</em>
 */
final class ErrorHandlerRule {

	private static final Logger LOGGER = LoggerFactory.getLogger(ErrorHandlerRule.class);

	/**
	 * The shortest delay after a failed recoverer or a nack, which would otherwise keep a
	 * processor busy.
	 */
	static final Duration MIN_DELAY = Duration.ofMillis(100);

	private final String id;

	/**
	 * The container's error handler. It may be a {@code @RefreshScope} proxy, whose
	 * target changes.
	 */
	private final CommonErrorHandler configuredHandler;

	@GuardedBy("this")
	private CommonErrorHandler lastSeen;

	@GuardedBy("this")
	private ErrorHandlerSettings settings;

	/**
	 * The longest time that Spring Kafka would need to fetch a failed record again; 0 if
	 * the error handler does not seek.
	 */
	private final long fetchMaxWaitMillis;

	private final int maxPollRecords;

	/**
	 * Whether Spring Kafka would leave a record uncommitted after its last failure, until
	 * the listener acknowledges a later record. That happens only in the manual ack
	 * modes, and only if the error handler does not commit the record itself. For single
	 * records with {@code MANUAL_IMMEDIATE}, its setting {@code commitRecovered} decides
	 * that, and otherwise {@code ackAfterHandle}.
	 */
	private final boolean leavesUnacknowledged;

	private final Map<Delivery, FailedRecord> records = Collections.synchronizedMap(new WeakHashMap<>());

	private final LogLimit failedRecoveries = new LogLimit(TimeSource.SYSTEM::nanoTime);

	ErrorHandlerRule(PlainListener plain) {
		this.id = plain.id();
		this.configuredHandler = plain.errorHandler();
		CommonErrorHandler handler = ErrorHandlerSettings.current(this.configuredHandler);
		this.lastSeen = handler;
		this.settings = new ErrorHandlerSettings(handler);
		this.fetchMaxWaitMillis = handler.seeksAfterHandling()
				? plain.intProperty(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG) : 0;
		this.maxPollRecords = plain.intProperty(ConsumerConfig.MAX_POLL_RECORDS_CONFIG);
		boolean isImmediate = plain.properties().getAckMode() == AckMode.MANUAL_IMMEDIATE && !plain.takesBatch();
		this.leavesUnacknowledged = plain.hasManualMode() && !plain.acknowledgesEach()
				&& !(isImmediate
						? handler instanceof DefaultErrorHandler
								&& (Boolean) PrivateField.COMMITS_RECOVERED.required(handler)
						: handler.isAckAfterHandle());
	}

	/**
	 * The settings of the current error handler. A refresh replaces them, so use one
	 * result both to recover a record and to ask whether there is a recoverer.
	 */
	ErrorHandlerSettings settings() {
		return settingsOf(ErrorHandlerSettings.current(this.configuredHandler));
	}

	private synchronized ErrorHandlerSettings settingsOf(CommonErrorHandler current) {
		if (!current.equals(this.lastSeen)) {
			this.lastSeen = current;
			String obstacle = ErrorHandlerSettings.obstacleOf(current);
			if (obstacle == null) {
				this.settings = new ErrorHandlerSettings(current);
			}
			else {
				LOGGER.warn(
						"Adopted listener '{}' keeps its former error handler after a refresh, because {}. Restart the application",
						this.id, obstacle);
			}
		}
		return this.settings;
	}

	/** The value of the header {@code kafka_deliveryAttempt}. */
	int deliveryAttempt(Delivery delivery) {
		FailedRecord failed = this.records.get(delivery);
		return 1 + ((failed != null) ? failed.attempts : delivery.polled().history().attempts());
	}

	/**
	 * Handles a failure: the record is retried, recovered or dead-lettered. The delay of
	 * a retry is the back-off, but at least the time that Spring Kafka would need to
	 * fetch the record again, so that a short outage uses up the attempts no faster than
	 * for a plain listener.
	 * @return that delay; empty if no further call follows
	 */
	Optional<Duration> handle(Attempt attempt, ConsumerRecord<?, ?> record, Exception error, Consumer<?, ?> consumer,
			ListenerDecisions decisions) {
		FailedRecord failed = this.records.computeIfAbsent(attempt.delivery(),
				(delivery) -> new FailedRecord(delivery.polled().history().attempts(),
						new RefetchDelay(this.fetchMaxWaitMillis, this.maxPollRecords)));
		try {
			long delay = nextDelay(failed, record, error);
			if (delay != BackOffExecution.STOP) {
				long lag = consumer.currentLag(attempt.delivery().range().partition()).orElse(0);
				return Optional.of(Duration.ofMillis(Math.max(delay,
						failed.refetch.nextMillis(lag, TimeUnit.NANOSECONDS.toMillis(attempt.clock().openedNanos())))));
			}
			boolean isRecovered = recover(failed, record, error, consumer);
			if (!isRecovered) {
				logFinalFailure(attempt, error);
			}
			giveUp(attempt, error, isRecovered, failed.attempts, decisions);
			return Optional.empty();
		}
		catch (RuntimeException ex) {
			this.failedRecoveries.warn(LOGGER, "The error handler failed for {} with {}; the record runs again",
					attempt.toString(), Errors.describe(ex));
			return Optional.of(MIN_DELAY);
		}
	}

	/**
	 * Ends a record after its last failure: settles it if the recoverer has taken it, and
	 * otherwise dead-letters it. Where Spring Kafka would leave the record uncommitted, a
	 * recovered record holds back the commit until a later record is acknowledged.
	 * @param calls how often the listener was called for the record
	 */
	void giveUp(Attempt attempt, Exception error, boolean isRecovered, int calls, ListenerDecisions decisions) {
		Throwable cause = Failures.unwrap(error);
		UnacknowledgedOffsets offsets = attempt.delivery().range().ranges().unacknowledged();
		if (!this.leavesUnacknowledged) {
			offsets.acknowledge(attempt.delivery().offset());
		}
		else if (isRecovered) {
			offsets.add(attempt.delivery().offset());
		}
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

	/**
	 * Logs an error in the case in which Spring Kafka does, because applications alert on
	 * it.
	 */
	static void logFinalFailure(Attempt attempt, Exception error) {
		LOGGER.error("The listener has failed for {}, and its error handler has given up",
				attempt.delivery().toString(), error);
	}

	/**
	 * Counts a failure, and returns the back-off in milliseconds, or {@code STOP}. If the
	 * error handler is set up so, another type of exception restarts the back-off.
	 */
	private long nextDelay(FailedRecord failed, ConsumerRecord<?, ?> record, Exception error) {
		Exception cause = Objects.requireNonNull(ErrorHandlingUtils.findRootCause(error));
		BackOffExecution execution = failed.execution;
		if (execution == null || (settings().isSet(PrivateField.RESETS_ON_OTHER_EXCEPTION)
				&& !cause.getClass().isAssignableFrom(failed.lastException))) {
			BackOff backOff = settings().backOffOf(record, cause);
			// Without any retries, Spring Kafka recovers at the first failure, and does
			// not call failedDelivery.
			if (execution == null && settings().isSet(PrivateField.NO_RETRIES)
					&& (settings().ignoresFunctionWithoutRetries()
							|| backOff.start().nextBackOff() == BackOffExecution.STOP)) {
				return BackOffExecution.STOP;
			}
			failed.attempts = (execution != null) ? 0 : failed.attempts;
			execution = backOff.start();
			// Skip the delays that the record has used before it moved to the side
			// topic.
			for (int used = 0; used < failed.attempts; used++) {
				execution.nextBackOff();
			}
		}
		failed.execution = execution;
		failed.lastException = cause.getClass();
		failed.attempts++;
		settings().listeners().forEach((listener) -> listener.failedDelivery(record, error, failed.attempts));
		return execution.nextBackOff();
	}

	/**
	 * Calls the recoverer. Returns false if Spring Kafka would skip the record, because
	 * there is no recoverer or it has failed too often.
	 */
	private boolean recover(FailedRecord failed, ConsumerRecord<?, ?> record, Exception error,
			Consumer<?, ?> consumer) {
		ErrorHandlerSettings used = settings();
		try {
			used.recover(record, consumer, error);
			settings().listeners().forEach((listener) -> listener.recovered(record, error));
			return used.hasRecoverer();
		}
		catch (RuntimeException ex) {
			settings().listeners().forEach((listener) -> listener.recoveryFailed(record, error, ex));
			if (++failed.recoveryFailures >= settings().maxRecoveryFailures()) {
				return false;
			}
			if (settings().isSet(PrivateField.RESETS_ON_FAILED_RECOVERY)) {
				failed.execution = null;
				failed.attempts = 0;
			}
			throw ex;
		}
	}

	/**
	 * The retry state of one record, used by one attempt at a time. It must not refer to
	 * the delivery, which is its key in the weak map.
	 */
	private static final class FailedRecord {

		private final RefetchDelay refetch;

		private @Nullable BackOffExecution execution;

		private Class<?> lastException = Exception.class;

		private int attempts;

		private int recoveryFailures;

		FailedRecord(int attempts, RefetchDelay refetch) {
			this.refetch = refetch;
			this.attempts = attempts;
		}

	}

}
