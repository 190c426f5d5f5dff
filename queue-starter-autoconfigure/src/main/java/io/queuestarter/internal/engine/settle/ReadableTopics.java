package io.queuestarter.internal.engine.settle;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * The source topics of which a lane could read a record since its start. In any other
 * topic, an unreadable record may as well be due to a wrong deserializer or parameter.
 * <em>Thread-safe.</em>
 */
final class ReadableTopics {

	private final Set<String> topics = ConcurrentHashMap.newKeySet();

	private final Set<String> withUnreadable = ConcurrentHashMap.newKeySet();

	/**
	 * Notes a record that has reached its handler. Any deserializer reads a tombstone.
	 */
	void add(Attempt attempt) {
		if (!includeThatOf(attempt) && attempt.record().value() != null) {
			this.topics.add(attempt.delivery().range().role().source());
		}
	}

	/**
	 * Notes an unreadable record, and returns whether its topic has had a readable one.
	 */
	boolean noteUnreadable(Attempt attempt) {
		this.withUnreadable.add(attempt.delivery().range().role().source());
		return includeThatOf(attempt);
	}

	/** Whether the record is a tombstone in a topic whose values were all unreadable. */
	boolean isTombstoneAmongUnreadable(Attempt attempt) {
		return !includeThatOf(attempt) && attempt.record().value() == null
				&& this.withUnreadable.contains(attempt.delivery().range().role().source());
	}

	boolean includeThatOf(Attempt attempt) {
		return this.topics.contains(attempt.delivery().range().role().source());
	}

}
