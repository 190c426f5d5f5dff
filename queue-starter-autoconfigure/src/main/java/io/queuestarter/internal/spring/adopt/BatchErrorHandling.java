package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.handler.TransactionGuard;
import io.queuestarter.internal.engine.queue.LaneEngine;

/**
 * Applies the error handler of a batch {@code @KafkaListener} that runs as a queue. The
 * queue would retry each record alone, which changes the calls. So the batch is retried
 * here, on the worker thread and within one attempt.
 * <p>
 * If a {@code BatchListenerFailedException} names index 3 of ten records, records 0 to 2
 * are finished, unless their work was rolled back, and the rest is retried. Any other
 * exception retries the whole batch. <em>Thread-safe.</em>
 *
 * @param listener makes one call
 * @param rule the error handler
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
		run(batch, Objects.requireNonNull(consumer),
				() -> this.listener.onMessage(batch.list(), acknowledgment, consumer));
	}

	private void run(Batch batch, Consumer<?, ?> consumer, Runnable call) {
		WorkerWait wait = new WorkerWait(batch.call(), this.lane);
		Duration delay;
		do {
			try {
				call.run();
				return;
			}
			catch (RuntimeException ex) {
				if (isCutOff(batch) || Failures.chain(ex).stream().anyMatch(AttemptEndedException.class::isInstance)) {
					wait.postponeRecords();
					return;
				}
				int index = indexOf(ex, batch);
				delay = (index >= 0) ? failedAt(index, batch, ex, consumer) : failedAsWhole(batch, ex, consumer, call);
			}
		}
		while (delay != null && !batch.call().attempts().isEmpty() && wait.sleep(delay));
	}

	/** Whether the queue has ended the call, for example after a timeout. */
	private static boolean isCutOff(Batch batch) {
		return batch.call().attempts().stream().anyMatch(Attempt::isDecided);
	}

	/**
	 * The index of the record that a {@code BatchListenerFailedException} names, or -1.
	 */
	private int indexOf(RuntimeException error, Batch batch) {
		for (Throwable cause : Failures.chain(error)) {
			if (cause instanceof BatchListenerFailedException named
					&& this.rule.handler() instanceof DefaultErrorHandler) {
				ConsumerRecord<?, ?> record = named.getRecord();
				int index = (record != null) ? batch.indexOf(record) : named.getIndex();
				return (index < batch.call().attempts().size()) ? index : -1;
			}
		}
		return -1;
	}

	/**
	 * Handles the failure of one record, and returns the delay before the remaining
	 * records run.
	 */
	private Duration failedAt(int index, Batch batch, RuntimeException error, Consumer<?, ?> consumer) {
		this.rule.listeners().forEach((each) -> each.failedDelivery(batch.polled(), error, 1));
		Attempt attempt = batch.call().attempts().get(index);
		ConsumerRecord<?, ?> record = batch.list().get(index);
		// Earlier records were filtered out, so the listener's index may have meant
		// another record. Note that in the journal.
		if (batch.isShifted(index)) {
			this.lane.decisions().failedInBatch(attempt);
		}
		batch.finish(this.isAtomic ? 0 : index);
		Duration delay = this.rule.handle(attempt, record, error, consumer, this.lane.decisions());
		// The record was recovered or dead-lettered, so the others run at once.
		if (delay == null) {
			batch.call().omit(attempt);
			return Duration.ZERO;
		}
		this.lane.decisions().failedCall(attempt, error);
		return delay;
	}

	/**
	 * Lets the real error handler retry the whole batch, which is possible because it
	 * keeps no state for that. Returns the delay before the next call, or null if the
	 * batch has ended.
	 */
	private @Nullable Duration failedAsWhole(Batch batch, RuntimeException first, Consumer<?, ?> consumer,
			Runnable call) {
		batch.call()
			.attempts()
			.stream()
			.findFirst()
			.ifPresent((attempt) -> this.lane.decisions().failedCall(attempt, first));
		AtomicReference<@Nullable RuntimeException> last = new AtomicReference<>(first);
		AtomicInteger calls = new AtomicInteger(1);
		BatchRetryContext context = new BatchRetryContext(new WorkerWait(batch.call(), this.lane), consumer);
		ErrorHandlerSettings used = this.rule.settings();
		try {
			used.handler()
				.handleBatch(first, batch.polled(), context.as(Consumer.class),
						context.as(MessageListenerContainer.class), () -> {
							calls.incrementAndGet();
							try {
								call.run();
								last.set(null);
							}
							catch (RuntimeException ex) {
								last.set(ex);
								// Hide the failure of a call that the queue has
								// interrupted, so that no recoverer gets its records.
								if (!isCutOff(batch)) {
									throw ex;
								}
							}
						});
		}
		catch (KafkaException ex) {
			LOGGER.debug("The error handler was stopped, or has logged that its recoverer failed; the batch runs again",
					ex);
			return ErrorHandlerRule.MIN_DELAY;
		}
		RuntimeException error = last.get();
		// The queue has ended the call. The caller's wait then postpones the records.
		if (error != null && isCutOff(batch)) {
			return Duration.ZERO;
		}
		// The error handler has given up, and has already called its recoverer, if any.
		if (error != null) {
			batch.failedAsWhole(this.lane.decisions());
			batch.call()
				.attempts()
				.forEach((attempt) -> this.rule.end(attempt, error, used.hasRecoverer(), calls.get(),
						this.lane.decisions()));
		}
		return null;
	}

}
