package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.DeadLetter;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.Origin;

/**
 * The ids that a record adds to the inbox. It runs only if all of them are new.
 *
 * @param records identifies the records of a lane
 * @param hasListener whether the queue has a dead-letter listener
 */
/*
 * The outbox can send a row twice. One copy may be dead-lettered while the other
 * succeeds. So a copy also adds the id that the dead-letter listener would add for it,
 * and only one of the two can commit. The listener does not add the record's own id,
 * because a merge must still run the record, and so must a new record with its key.
 *
 * The shared id uses the listener's default group, because queues of different groups may
 * have set the same one. A listener with another group adds the shared id beside its own.
 */
public record InboxIds(IdentityRule records, BooleanSupplier hasListener) {

	/** The first is the record's own id. */
	List<String> of(Attempt attempt) {
		String own = this.records.of(attempt);
		String shared = IdentityRule.isFromOutbox(attempt.record()) ? sharedId(attempt) : null;
		return (shared != null && !shared.equals(own)) ? List.of(own, shared) : List.of(own);
	}

	private @Nullable String sharedId(Attempt attempt) {
		if (this.records.part().equals(IdentityRule.LETTER)) {
			DeadLetter letter = DeadLetter.of(attempt.record());
			String group = letter.group();
			return (group != null && letter.merges() == 0)
					? IdentityRule.ofFirstLetter(group, attempt.record(), Origin.of(attempt.record(), true)) : null;
		}
		return (this.hasListener.getAsBoolean() && attempt.mergeCount() == 0)
				? IdentityRule.ofFirstLetter(this.records.group(), attempt.record(),
						attempt.delivery().range().role().origin(attempt.record()))
				: null;
	}

}
