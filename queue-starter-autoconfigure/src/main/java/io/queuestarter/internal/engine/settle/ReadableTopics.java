package io.queuestarter.internal.engine.settle;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * The source topics of which a lane could read a record since its start. In any other
 * topic, an unreadable record may as well be due to a wrong deserializer or parameter. A
 * tombstone says nothing about those, whether or not its handler takes it.
 * <em>Thread-safe.</em>
 */
final class ReadableTopics {

	private final Set<String> readable = ConcurrentHashMap.newKeySet();

	private final Set<String> suspected = ConcurrentHashMap.newKeySet();

	/** Notes a record that has reached its handler. */
	void add(Attempt attempt) {
		if (isUnproven(attempt)) {
			this.readable.add(topicOf(attempt));
		}
	}

	/** Notes an unreadable record, and returns whether the fault may be the queue's. */
	boolean suspect(Attempt attempt) {
		boolean isSuspected = isUnproven(attempt);
		if (isSuspected) {
			this.suspected.add(topicOf(attempt));
		}
		return isSuspected;
	}

	/** Whether the record has a value, and no value of its topic has been readable. */
	boolean isUnproven(Attempt attempt) {
		return !this.readable.contains(topicOf(attempt)) && attempt.record().value() != null;
	}

	/** Whether the record is a tombstone in a topic whose values were all unreadable. */
	boolean isTombstoneAmongUnreadable(Attempt attempt) {
		return !this.suspected.isEmpty() && this.suspected.contains(topicOf(attempt))
				&& !this.readable.contains(topicOf(attempt)) && attempt.record().value() == null;
	}

	private static String topicOf(Attempt attempt) {
		return attempt.delivery().range().role().source();
	}

}
