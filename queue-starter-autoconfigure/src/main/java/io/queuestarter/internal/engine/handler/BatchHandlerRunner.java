package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;

import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.BatchRunner;
import io.queuestarter.internal.engine.dispatch.TaskInSlot;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * Calls the handler once for a batch, with one attempt per record. Records that cannot be
 * deserialized are left out and fail alone. <em>Thread-safe.</em>
 *
 * @param listener calls the handler method
 * @param consumer placeholder that Spring Kafka passes as the consumer
 */
public record BatchHandlerRunner(RecordDecoder decoder,
		BatchAcknowledgingConsumerAwareMessageListener<Object, Object> listener, Consumer<?, ?> consumer,
		AttemptOpener opener, HandlerEnvironment environment, BatchOrder order) implements BatchRunner<Delivery> {

	/** Runs a batch, and returns the tasks whose slots the caller must release. */
	@Override
	public Collection<TaskInSlot<Delivery>> run(List<TaskInSlot<Delivery>> batch) {
		List<TaskInSlot<Delivery>> ended = new ArrayList<>(batch.size());
		List<TaskInSlot<Delivery>> begun = new ArrayList<>(batch.size());
		List<Attempt> attempts = new ArrayList<>(batch.size());
		List<Delivery> leftOut = new ArrayList<>();
		for (TaskInSlot<Delivery> taken : batch) {
			Attempt attempt = open(taken, leftOut);
			if (attempt != null) {
				begun.add(taken);
				attempts.add(attempt);
			}
			else if (taken.task().waits().waitedFor(WaitReason.FETCH)) {
				// The record's content must be fetched again. Its slot is released with
				// the others, because later batches would stay small if slots became
				// free one by one.
				leftOut.add(taken.task());
				ended.add(taken);
			}
			else {
				leftOut.add(taken.task());
				// Release the slot now, not at the end of the batch.
				this.opener.resultListener().slotUnused(taken.slot());
			}
		}
		BatchCall call = new BatchCall(attempts, this.opener.resultListener(), this.environment.lane(), this.order);
		call(call, attempts);
		for (int index = 0; index < attempts.size(); index++) {
			Attempt attempt = attempts.get(index);
			if (attempt.hold().claimSlotIfEnded()) {
				ended.add(begun.get(index));
			}
		}
		return ended;
	}

	/**
	 * Starts the attempt of a record, or returns null. In an ordered queue, a record
	 * returns to its queue if it would overtake a record that was left out of this batch.
	 */
	private @Nullable Attempt open(TaskInSlot<Delivery> taken, List<Delivery> leftOut) {
		if (this.opener.startCondition().isHeldBack(taken.task(), leftOut)) {
			this.opener.startCondition().giveBack(taken.task());
			return null;
		}
		return this.opener.open(taken.task(), taken.slot());
	}

	private void call(BatchCall call, List<Attempt> attempts) {
		Runnable restoreThread = null;
		try {
			restoreThread = this.environment.begin(attempts);
			call.enter();
			List<ConsumerRecord<Object, Object>> records = call.decode(this.decoder, this.opener.startCondition());
			call.requireOpen();
			if (!records.isEmpty()) {
				this.listener.onMessage(records, call, this.consumer);
			}
			if (call.isRolledBack()) {
				call.failed(new RolledBackException());
			}
			else if (!call.hasAsyncResult()) {
				call.handled();
			}
		}
		catch (Throwable ex) {
			call.failed(ex);
		}
		finally {
			if (restoreThread != null) {
				restoreThread.run();
			}
			call.leave();
		}
	}

}
