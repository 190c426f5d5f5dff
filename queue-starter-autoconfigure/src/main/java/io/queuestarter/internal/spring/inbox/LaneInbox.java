package io.queuestarter.internal.spring.inbox;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;

/**
 * Connects the handler of one lane to the inbox. <em>Thread-safe.</em>
 *
 * @param known what is known about the handler's transactions
 * @param rejection dead-letters the record of an attempt
 */
public record LaneInbox(Inbox inbox, InboxIds ids, InboxHandler known, BiConsumer<Attempt, Throwable> rejection) {

	/**
	 * Wraps a handler of single records, so that it runs in the transaction and gets no
	 * duplicates.
	 */
	public AcknowledgingConsumerAwareMessageListener<Object, Object> guard(
			AcknowledgingConsumerAwareMessageListener<Object, Object> handler) {
		return (record, acknowledgment, consumer) -> run(callOf(acknowledgment),
				() -> handler.onMessage(record, acknowledgment, consumer));
	}

	/**
	 * Wraps a handler of batches, so that it runs in the transaction and gets the batch
	 * without its duplicates.
	 */
	public BatchAcknowledgingConsumerAwareMessageListener<Object, Object> guard(
			BatchAcknowledgingConsumerAwareMessageListener<Object, Object> handler) {
		return (records, acknowledgment, consumer) -> {
			HandlerCall call = callOf(acknowledgment);
			Map<Attempt, ConsumerRecord<Object, Object>> all = new HashMap<>();
			for (int index = 0; index < records.size(); index++) {
				all.put(call.attempts().get(index), records.get(index));
			}
			run(call,
					() -> handler.onMessage(call.attempts().stream().map(all::get).toList(), acknowledgment, consumer));
		};
	}

	/** The queue passes its own call to Spring Kafka as the acknowledgment. */
	private static HandlerCall callOf(@Nullable Acknowledgment acknowledgment) {
		return (HandlerCall) Objects.requireNonNull(acknowledgment);
	}

	/** Describes the record of an attempt that is part of a call. */
	public InboxRecord recordOf(Attempt attempt, HandlerCall call) {
		return new AttemptedRecord(attempt, call, this.ids.of(attempt), this.rejection);
	}

	/**
	 * Runs one handler call. If several records of a batch have the same id, only the
	 * first takes part, and the others are postponed to a later call.
	 */
	private void run(HandlerCall call, Runnable handler) {
		IdentityRule rule = this.ids.identityRule();
		List<InboxRecord> records = new ArrayList<>();
		Set<String> ownIds = new HashSet<>();
		List<Attempt> repeated = new ArrayList<>();
		for (Attempt attempt : call.attempts()) {
			if (rule.isMissingIn(attempt)) {
				this.inbox.warn("{} has no '{}' for the inbox of group '{}'; it runs again if it is sent again",
						attempt, rule.part(), rule.group());
			}
			InboxRecord record = recordOf(attempt, call);
			if (ownIds.add(record.ids().get(0))) {
				records.add(record);
			}
			else {
				repeated.add(attempt);
				call.omit(attempt);
			}
		}
		try {
			this.inbox.run(records, this.known, () -> {
				handler.run();
				return !call.hasEndedWithoutSuccess();
			});
		}
		catch (Throwable ex) {
			call.markUndone();
			throw ex;
		}
		finally {
			// Only now, because their next call would otherwise wait for this
			// transaction.
			repeated.forEach(Attempt::postpone);
		}
	}

	private record AttemptedRecord(Attempt attempt, HandlerCall call, List<String> ids,
			BiConsumer<Attempt, Throwable> rejection) implements InboxRecord {

		@Override
		public String unfinishedId() {
			return InboxIds.unfinishedId(this.ids.get(0),
					this.attempt.delivery().range().role().origin(this.attempt.record()));
		}

		@Override
		public boolean hasFailedBefore() {
			Delivery delivery = this.attempt.delivery();
			return this.attempt.attempt() > 1 || this.attempt.mergeCount() > 0
					|| delivery.range().isBegunBefore(delivery.offset());
		}

		@Override
		public boolean isCutOff() {
			return this.attempt.isCutOff();
		}

		@Override
		public void skip() {
			this.call.omit(this.attempt);
			this.attempt.duplicate();
		}

		@Override
		public void reject(QueuePartialCommitException error) {
			this.call.omit(this.attempt);
			this.rejection.accept(this.attempt, error);
		}

		@Override
		public String toString() {
			return this.attempt.delivery().toString();
		}

	}

}
