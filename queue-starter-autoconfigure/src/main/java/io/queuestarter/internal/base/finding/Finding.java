package io.queuestarter.internal.base.finding;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * A problem that can cause lost, repeated or delayed records, or overload the brokers.
 *
 * @param topic the affected topic, or {@code null} if the finding concerns no single
 * topic
 * @param partition number of the affected partition, or {@code null}
 * @param offset lowest affected offset, or {@code null}
 * @param since when the problem started
 * @param text description for operators
 */
public record Finding(Kind kind, @Nullable String topic, @Nullable Integer partition, @Nullable Long offset,
		Instant since, String text) {

	/** Creates a finding without a partition. */
	public static Finding of(Kind kind, @Nullable String topic, Instant since, String text) {
		return new Finding(kind, topic, null, null, since, text);
	}

	/**
	 * Kind of problem.
	 */
	public enum Kind {

		/**
		 * Kafka may delete records before they run, because the age of the oldest
		 * unsettled record, or the queue's delay, is close to the retention. It is also
		 * reported while a {@code fresh-first} queue runs its backlog before new records,
		 * because that backlog has used half of the retention.
		 */
		RETENTION,

		/** Commits keep failing. */
		COMMITS_FAILING,

		/** The partition has lag, but its watermark does not move. */
		WATERMARK_STUCK,

		/** A subscribed topic does not exist, or no topic matches the pattern. */
		TOPIC_MISSING,

		/** No consumer of the group has partitions. */
		NO_PARTITIONS,

		/** No broker answers, or it denies what the queue needs. */
		BROKER,

		/**
		 * A consumer has so many partitions that its fetches can overload the brokers.
		 */
		FETCH_TOO_WIDE,

		/** The topic pattern matches more and more topics. */
		PATTERN_GROWING,

		/** Consumers of the group restart again and again. */
		CONSUMERS_RESTARTING,

		/**
		 * A circuit breaker is open, or an operator or the application has paused the
		 * queue, a lane or a partition.
		 */
		PAUSED,

		/** A feature is off, because a permission is missing. */
		PERMISSION_MISSING,

		/** A topic that the queue writes to is missing or cannot be used. */
		TOPIC_UNUSABLE,

		/**
		 * A topic that the queue writes to has fewer replicas or less safe settings than
		 * its source.
		 */
		TOPIC_WEAK,

		/** State that the queue keeps in the cluster could not be read or renewed. */
		STATE_UNKNOWN,

		/** Stored state is damaged, or has the format of a later version. */
		STATE_UNREADABLE,

		/** A topic that the queue no longer writes to can be deleted. */
		TOPIC_DRAINED,

		/** Dead letters are kept longer than the ids of the inbox. */
		INBOX_OUTLIVED,

		/** Records are held back, because one of them may kill the process. */
		CRASH_SEARCH,

		/** The heap has no room for as many calls as {@code max-in-flight} allows. */
		HEAP_LIMIT,

		/** Handlers that ignore their interrupt keep slots. */
		HANDLERS_STUCK,

		/** Many records time out, while others succeed. */
		PARTIAL_OUTAGE,

		/**
		 * The group's coordinator does not answer, so no record starts on this instance.
		 */
		CUT_OFF,

		/** Records wait for a source topic that the queue no longer has. */
		SOURCE_REMOVED,

		/**
		 * Slow records hold most slots while quick ones wait, and no header names the
		 * tenant.
		 */
		SLOW_RECORDS,

		/** Many of the latest records have failed for good. */
		RECORDS_FAILING,

		/** A record for the queue has been due in the outbox for over a minute. */
		OUTBOX_BEHIND,

		/** The clock of an instance differs from that of the brokers. */
		CLOCK_SKEW,

		/**
		 * An operator has reset the offsets of a source topic to skip records, but those
		 * that had already moved to the queue's own topics still run.
		 */
		SOURCE_RESET,

		/** Records wait in the queue's topics for another group, which has no member. */
		GROUP_STOPPED,

		/** No record has the header that names the tenant or the circuit. */
		HEADER_MISSING,

		/** Records wait for a slot, while other instances have no partition. */
		TOO_FEW_PARTITIONS,

		/**
		 * Handlers take all database connections in a way that the queue cannot limit.
		 */
		POOL_EXHAUSTED,

		/** Rows wait in the outbox for a service name that no instance has. */
		OUTBOX_STRANDED,

		/** A topic in which records waited was deleted, or is not on this mirror. */
		COPIES_MISSING,

		/**
		 * A job on dead letters makes no progress, and keeps other jobs from starting.
		 */
		JOB_STUCK,

		/** An ordered queue has paused, because many keys have failed in a row. */
		KEYS_FAILING,

		/** The queue is ordered by key, but no record has a key. */
		KEY_MISSING,

		/** Failing or busy keys stop their partition, because they cannot be deferred. */
		KEYS_BLOCKING,

		/**
		 * After a reset of an ordered queue's offsets, merged dead letters run that may
		 * be older than other records of their keys.
		 */
		MERGES_REPEATED;

		/** Value of the meter tag {@code kind}. */
		public String tag() {
			return name().toLowerCase(java.util.Locale.ROOT);
		}

	}

	/**
	 * Returns the affected topic or partition, such as {@code trips-0}. Call it only for
	 * a finding with a topic.
	 */
	public String topicOrPartition() {
		return this.topic + ((this.partition != null) ? "-" + this.partition : "");
	}

	@Override
	public String toString() {
		String prefix = (this.topic != null)
				? topicOrPartition() + ((this.offset != null) ? "@" + this.offset : "") + ": " : "";
		return prefix + this.text + " (since " + this.since + ")";
	}

}
