package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;

/**
 * Derives the ids that a record adds to the inbox. The record runs only if all of them
 * are new. Usually there is one id; a record from an outbox may have a second.
 *
 * @param identityRule derives the own id of each record of a lane
 * @param hasListener whether the queue has a dead-letter listener
 */
/*
 * The outbox can send a row twice. One duplicate may be dead-lettered while the other
 * succeeds, so the handler and the dead-letter listener would both take effect. To
 * prevent that, the handler also adds the id that the listener would add for the record's
 * first dead letter. Only one of the two can commit this "shared id". The listener does
 * not add the record's own id, because a merge of the record must still run, and so must
 * a new record with the same key.
 *
 * The shared id is derived from the listener's default group, because queues of different
 * groups may have configured the same group for their listeners. A listener with a
 * configured group adds the shared id beside its own.
 */
public record InboxIds(IdentityRule identityRule, BooleanSupplier hasListener) {

	/** Returns the record's own id, followed by the shared id if it has one. */
	List<String> of(Attempt attempt) {
		return of(attempt.record(), attempt.delivery().range().role(), attempt.mergeCount());
	}

	List<String> of(ConsumerRecord<byte[], byte[]> record, TopicRole role, int merges) {
		String own = this.identityRule.of(record, role);
		String shared = IdentityRule.isFromOutbox(record) ? sharedId(record, role, merges) : null;
		return (shared != null && !shared.equals(own)) ? List.of(own, shared) : List.of(own);
	}

	/**
	 * Derives {@link InboxRecord#unfinishedId()}. It depends on the origin, so that
	 * another record with the same key is an ordinary duplicate.
	 */
	public static String unfinishedId(String ownId, Origin origin) {
		return new IdentityRule(ownId, IdentityRule.RECORD).ofPosition(origin);
	}

	/**
	 * The id of the record's first dead letter. It is null after a merge, and if the
	 * queue has no dead-letter listener.
	 */
	private @Nullable String sharedId(ConsumerRecord<byte[], byte[]> record, TopicRole role, int merges) {
		// The records of a dead-letter listener are dead letters.
		if (this.identityRule.part().equals(IdentityRule.LETTER)) {
			DeadLetter letter = DeadLetter.of(record);
			String group = letter.group();
			return (group != null && letter.merges() == 0)
					? IdentityRule.ofFirstLetter(group, record, Origin.of(record, true)) : null;
		}
		return (this.hasListener.getAsBoolean() && merges == 0)
				? IdentityRule.ofFirstLetter(this.identityRule.group(), record, role.origin(record)) : null;
	}

}
