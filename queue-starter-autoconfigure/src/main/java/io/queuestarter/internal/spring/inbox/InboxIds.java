package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;

/**
 * The ids that a record adds to the inbox. It runs only if all of them are new.
 *
 * @param records identifies the records of a lane
 * @param letterGroup returns the group of the queue's dead-letter listener, or
 * {@code null} if it has none
 */
/*
 * The outbox can send a row twice. One copy may be dead-lettered while the other
 * succeeds. So a copy also adds the id that the dead-letter listener would add for it,
 * and only one of the two can commit. The listener does not add the record's own id,
 * because a merge must still run the record, and so must a new record with its key.
 */
public record InboxIds(IdentityRule records, Supplier<@Nullable String> letterGroup) {

	/** The first is the record's own id. */
	List<String> of(Attempt attempt) {
		String own = this.records.of(attempt);
		String group = this.letterGroup.get();
		return (group != null && IdentityRule.isFromOutbox(attempt.record()) && attempt.mergeCount() == 0)
				? List.of(own, IdentityRule.ofFirstLetter(group, attempt)) : List.of(own);
	}

}
