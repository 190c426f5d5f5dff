package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.handler.TransactionGuard;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.settle.ListenerDecisions;

/**
 * Applies the error handler of a batch {@code @KafkaListener} that runs as a queue. The
 * queue would retry each record alone, which changes the calls. So the batch is retried
 * here, on the worker thread and within one attempt.
 * <p>
 * If a {@code BatchListenerFailedException} names index 3 of ten records, records 0 to 2
 * are settled, unless their work was rolled back, and the rest is retried. Any other
 * exception retries the whole batch. If a timeout, pause or rebalance ends the retries,
 * the open records are <em>postponed</em> to a later call. <em>Thread-safe.</em>
 *
 * @param listener makes one call
 * @param rule emulates the error handler for the failure of one record
 * @param isAtomic whether a failure rolls back the work for all records of a call
 */
record BatchErrorHandling(BatchAcknowledgingConsumerAwareMessageListener<Object, Object> listener,
		ErrorHandlerRule rule, LaneEngine lane,
		boolean isAtomic) implements BatchAcknowledgingConsumerAwareMessageListener<Object, Object> {

	private static final Logger LOGGER = LoggerFactory.getLogger(BatchErrorHandling.class);

	@Override
	public void onMessage(List<ConsumerRecord<Object, Object>> records, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer) {
		if (this.lane.settings().inbox() == null) {
			TransactionGuard.allowHiddenRollback();
		}
		Batch batch = new Batch(records, acknowledgment);
		Runnable call = () -> this.listener.onMessage(batch.list(), acknowledgment, consumer);
		Optional<Duration> delay;
		do {
			try {
				call.run();
				return;
			}
			catch (RuntimeException ex) {
				delay = handle(ex, batch, Objects.requireNonNull(consumer), call);
			}
		}
		while (delay.isPresent() && !batch.attempts().isEmpty() && waitOf(batch).sleepOrPostpone(delay.get()));
	}

	/** Returns the delay before the next call; empty if none follows. */
	private Optional<Duration> handle(RuntimeException error, Batch batch, Consumer<?, ?> consumer, Runnable call) {
		if (isEndedByQueue(batch) || Failures.chain(error).stream().anyMatch(AttemptEndedException.class::isInstance)) {
			waitOf(batch).postponeRecords();
			return Optional.empty();
		}
		OptionalInt index = indexNamedBy(error, batch);
		return index.isPresent() ? failedAt(index.getAsInt(), batch, error, consumer)
				: failedAsWhole(batch, error, consumer, call);
	}

	/** Whether the queue has ended the call, for example after a timeout. */
	private static boolean isEndedByQueue(Batch batch) {
		return batch.attempts().stream().anyMatch(Attempt::isDecided);
	}

	/** Only a {@link DefaultErrorHandler} reads which record an exception names. */
	private OptionalInt indexNamedBy(RuntimeException error, Batch batch) {
		for (Throwable cause : Failures.chain(error)) {
			if (cause instanceof BatchListenerFailedException named
					&& this.rule.settings().handler() instanceof DefaultErrorHandler) {
				ConsumerRecord<?, ?> record = named.getRecord();
				int index = (record != null) ? batch.indexOf(record) : named.getIndex();
				return (index >= 0 && index < batch.attempts().size()) ? OptionalInt.of(index) : OptionalInt.empty();
			}
		}
		return OptionalInt.empty();
	}

	/** Settles the records before a failed one, and applies the rule to that one. */
	private Optional<Duration> failedAt(int index, Batch batch, RuntimeException error, Consumer<?, ?> consumer) {
		this.rule.settings().listeners().forEach((each) -> each.failedDelivery(batch.polled(), error, 1));
		Attempt attempt = batch.attempts().get(index);
		ConsumerRecord<?, ?> record = batch.list().get(index);
		// The listener's index may have meant another record. Note that in the journal.
		if (batch.hasFilteredBefore(index)) {
			this.lane.decisions().failedInBatch(attempt);
		}
		batch.settleFirst(this.isAtomic ? 0 : index);
		Optional<Duration> delay = this.rule.handle(attempt, record, error, consumer, this.lane.decisions());
		if (delay.isPresent()) {
			this.lane.decisions().failedCall(attempt, error);
			return delay;
		}
		// The record was recovered or dead-lettered, so the others run at once.
		batch.call().omit(attempt);
		return Optional.of(Duration.ZERO);
	}

	/**
	 * Lets the real error handler retry the whole batch, which is possible because it
	 * keeps no state for that.
	 */
	private Optional<Duration> failedAsWhole(Batch batch, RuntimeException first, Consumer<?, ?> consumer,
			Runnable call) {
		ListenerDecisions decisions = this.lane.decisions();
		batch.attempts().stream().findFirst().ifPresent((attempt) -> decisions.failedCall(attempt, first));
		AtomicReference<RuntimeException> lastError = new AtomicReference<>(first);
		AtomicBoolean hasSucceeded = new AtomicBoolean();
		AtomicInteger calls = new AtomicInteger(1);
		Runnable retry = () -> {
			calls.incrementAndGet();
			try {
				call.run();
				hasSucceeded.set(true);
			}
			catch (RuntimeException ex) {
				lastError.set(ex);
				// Hide the failure of a call that the queue has interrupted, so that no
				// recoverer gets its records.
				if (!isEndedByQueue(batch)) {
					throw ex;
				}
			}
		};
		ErrorHandlerSettings settings = this.rule.settings();
		try {
			settings.handler()
				.handleBatch(first, batch.polled(), standIn(Consumer.class, batch, consumer),
						standIn(MessageListenerContainer.class, batch, consumer), retry);
		}
		catch (KafkaException ex) {
			LOGGER.debug("The error handler was stopped, or has logged that its recoverer failed; the batch runs again",
					ex);
			return Optional.of(ErrorHandlerRule.MIN_DELAY);
		}
		if (!hasSucceeded.get() && isEndedByQueue(batch)) {
			waitOf(batch).postponeRecords();
		}
		else if (!hasSucceeded.get()) {
			// The error handler has given up, and has called its recoverer, if any.
			batch.noteSharedFailure(decisions);
			for (Attempt attempt : batch.attempts()) {
				this.rule.giveUp(attempt, Objects.requireNonNull(lastError.get()), settings.hasRecoverer(), calls.get(),
						decisions);
			}
		}
		return Optional.empty();
	}

	/**
	 * Stands in for the error handler's consumer or container. It pauses and polls only
	 * to stay in its group, which the queue's own consumer does here. Other calls, such
	 * as those of a recoverer, reach the consumer.
	 */
	private <T> T standIn(Class<T> type, Batch batch, Consumer<?, ?> consumer) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type },
				(proxy, method, args) -> switch (method.getName()) {
					case "isRunning" -> waitOf(batch).tryExtendTimeout();
					case "isPauseRequested", "isPartitionPauseRequested" -> false;
					case "getContainerFor" -> proxy;
					case "poll" -> ConsumerRecords.empty();
					// After a seek, the error handler throws, and the batch runs again.
					case "pause", "resume", "seek" -> null;
					default -> ReflectionUtils.invokeMethod(method, consumer, args);
				}));
	}

	private WorkerWait waitOf(Batch batch) {
		return new WorkerWait(batch.call(), this.lane);
	}

}
