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
	 * Kind of problem. The manual's table of findings is generated from the comments: the
	 * first paragraph says what a finding means, and the second what to do. Links are
	 * relative to {@code src/docs}.
	 */
	public enum Kind {

		/**
		 * An unsettled record has reached three quarters of the topic's
		 * {@code retention.ms}. The broker will soon delete it. With {@code fresh-first},
		 * it can also mean that old records now run first. Or the
		 * <a href="concepts/order.md">records of a held key</a> or tenant were
		 * dead-lettered before they expire.
		 * <p>
		 * Fix what holds the record, or raise the setting that the finding names.
		 */
		RETENTION,

		/**
		 * No commit has succeeded for a minute. After a rebalance, finished records would
		 * run again.
		 * <p>
		 * Read {@code commitProblem}. Check the broker and the group's permissions.
		 */
		COMMITS_FAILING,

		/**
		 * A partition has lag, but its committed offset has not moved for five minutes.
		 * It is not reported during a pause by an operator or the application, or for a
		 * delay that your code asked for, unless that delay stops other records.
		 * <p>
		 * <a href="operate/troubleshooting.md#why-is-it-stuck">Find the record</a> that
		 * holds it, or end the open transaction that the finding names. If an ordered
		 * queue has stopped for all keys, consider
		 * <a href="recipes/queue-per-provider.md">one queue for each provider</a>.
		 */
		WATERMARK_STUCK,

		/**
		 * A topic of the queue does not exist, or its pattern matches none.
		 * <p>
		 * Check its name. The queue reads the topic as soon as it exists.
		 */
		TOPIC_MISSING,

		/**
		 * No consumer of the group has partitions.
		 * <p>
		 * Read {@code pollProblem}.
		 */
		NO_PARTITIONS,

		/**
		 * No broker answers, or a permission is missing.
		 * <p>
		 * Read the text of the finding.
		 */
		BROKER,

		/**
		 * For ten minutes, a consumer has had more than 300 partitions, or more than 100
		 * with {@code fetch.min.bytes} above 1. It can
		 * <a href="operate/broker-load.md">overload the brokers</a>.
		 * <p>
		 * Start more instances, raise {@code concurrency}, or remove
		 * {@code fetch.min.bytes}. The finding says which.
		 */
		FETCH_TOO_WIDE,

		/**
		 * Within a day, the topic pattern matched ten or more new topics, in at least
		 * three different hours. Each adds partitions to the consumers.
		 * <p>
		 * Use a fixed number of topics, or delete old ones.
		 */
		PATTERN_GROWING,

		/**
		 * Consumers on one host keep restarting: within an hour, more than four times as
		 * many joined as ran at the same time, such as five joins on a host with one
		 * consumer. Each restart makes the whole group rebalance.
		 * <p>
		 * Read the log of the instance that the finding names.
		 */
		CONSUMERS_RESTARTING,

		/**
		 * Record after record failed, so the queue
		 * <a href="start/failures.md#pauses">pauses</a>. Or an operator paused the queue,
		 * a lane or a partition. Or the application paused its container. Or a job on
		 * dead letters has been paused for a minute.
		 * <p>
		 * After failures, fix the exception that the finding names. The queue then
		 * resumes by itself. A pause by an operator ends after its {@code duration}, or
		 * when you <a href="operate/commands.md#pause-a-queue">resume</a>.
		 */
		PAUSED,

		/**
		 * A function is off, because a
		 * <a href="operate/clusters.md#if-a-permission-is-missing">permission</a> is
		 * missing.
		 * <p>
		 * Run the commands in the finding. No restart is needed.
		 */
		PERMISSION_MISSING,

		/**
		 * A topic that the queue writes to cannot be created, is compacted, or has too
		 * few partitions. Its records stay in memory.
		 * <p>
		 * Follow the text of the finding.
		 */
		TOPIC_UNUSABLE,

		/**
		 * A topic that the queue writes to has
		 * <a href="operate/clusters.md#topic-settings">weaker settings</a> than its
		 * source, deletes records early, or is a side topic with fewer partitions than
		 * its source.
		 * <p>
		 * Run the commands in the finding.
		 */
		TOPIC_WEAK,

		/**
		 * The queue could not read or renew what it stores in Kafka. Until it has read
		 * operators' pauses, it starts no record.
		 * <p>
		 * Check the brokers. The queue keeps trying.
		 */
		STATE_UNKNOWN,

		/**
		 * Stored data is damaged, or a newer version wrote it. It is kept, and the
		 * function that needs it is off.
		 * <p>
		 * Follow the text of the finding.
		 */
		STATE_UNREADABLE,

		/**
		 * No record waits any more in a <a href="operate/offsets.md#rename-a-queue">topic
		 * of an earlier version or id</a>.
		 * <p>
		 * Delete the topic.
		 */
		TOPIC_DRAINED,

		/**
		 * An unresolved dead letter is older than the ids of the
		 * <a href="start/duplicates.md">inbox</a>, so the inbox may no longer recognize
		 * that letter as a duplicate when you merge it.
		 * <p>
		 * Check such letters before you merge them. Remove
		 * {@code kafka-queue.inbox.retention}, so that ids are kept as long as letters
		 * need them.
		 */
		INBOX_OUTLIVED,

		/**
		 * The owners of a partition crashed repeatedly. Its records run a few at a time,
		 * to find <a href="concepts/failures.md#records-that-kill-the-process">one that
		 * kills the process</a>.
		 * <p>
		 * Keep restarting the instances. If the log asks for it, retry or skip the
		 * record.
		 */
		CRASH_SEARCH,

		/**
		 * After repeated crashes, the queue runs fewer calls than {@code max-in-flight}
		 * allows, because more would fill the heap.
		 * <p>
		 * Set {@code dispatch.max-in-flight} to the value in the finding, or enlarge the
		 * heap.
		 */
		HEAP_LIMIT,

		/**
		 * Handlers <a href="concepts/failures.md#stuck-handlers">go on after their
		 * cancellation</a>, and so keep their keys, or so many do that some keep their
		 * slots. A key can also wait for an asynchronous result or acknowledgment.
		 * <p>
		 * The page shows their stacks. Give these calls a timeout. The action
		 * {@code skip} frees a key, and restarting the application frees keys and slots.
		 */
		HANDLERS_STUCK,

		/**
		 * <a href="concepts/failures.md#a-service-hangs-for-some-records">Many records
		 * time out</a>, while others succeed. They are retried.
		 * <p>
		 * Find the service that hangs; the log has the line of code.
		 */
		PARTIAL_OUTAGE,

		/**
		 * The instance has had no contact with its consumer group for nearly its
		 * <a href="concepts/rebalances.md#takeover-after-a-crash">session</a>. It starts
		 * no record, because another instance may be about to get its partitions.
		 * <p>
		 * Check the network and the brokers, and whether the process
		 * <a href="concepts/rebalances.md#if-an-instance-only-pauses">has paused</a>.
		 */
		CUT_OFF,

		/**
		 * Records wait in the side or schedule topic of a source that the group no longer
		 * reads.
		 * <p>
		 * Add the source again until they have run; if it was deleted, create it first.
		 * To drop them, delete the topic in which they wait.
		 */
		SOURCE_REMOVED,

		/**
		 * Slow records have held most slots for five seconds, while quick ones wait.
		 * <p>
		 * Set <a href="recipes/slow-provider.md">{@code dispatch.tenant-header}</a>, or
		 * use lanes.
		 */
		SLOW_RECORDS,

		/**
		 * More than ten of the latest records on this instance, usually those of the last
		 * minute, have failed for good, and they are at least a quarter, such as 11 of
		 * 40. This is checked every second, and the finding ends below a fifth.
		 * <p>
		 * Open a <a href="start/operating.md#retry-a-dead-letter">dead letter</a>, repair
		 * the cause, and retry them.
		 */
		RECORDS_FAILING,

		/**
		 * A record for this queue has been due in the outbox for a minute.
		 * <p>
		 * Read <a href="operate/outbox.md">its error</a>.
		 */
		OUTBOX_BEHIND,

		/**
		 * The clock of an instance differs from the brokers' by ten seconds or more, so
		 * scheduled and delayed records can run early or late.
		 * <p>
		 * Synchronize the hosts.
		 */
		CLOCK_SKEW,

		/**
		 * Somebody has moved the group's offsets forward to skip records. Some of those
		 * had already moved to the side or schedule topic, so they still run.
		 * <p>
		 * Let them run, or <a href="operate/offsets.md#drop-a-flood">drop them</a>.
		 */
		SOURCE_RESET,

		/**
		 * Records wait in the side or schedule topic for another group that has no
		 * member, as after a <a href="operate/offsets.md#rename-a-group">renaming</a>.
		 * <p>
		 * Run that group until they are done, or drop them with the command in the
		 * finding.
		 */
		GROUP_STOPPED,

		/**
		 * An instance has polled ten or more records, and none had the header in
		 * {@code dispatch.tenant-header} or {@code circuit-breaker.key-header}.
		 * <p>
		 * Correct the name, or set the header. If the setting comes from
		 * {@code kafka-queue.defaults} and does not suit this queue, set it to an empty
		 * value for the queue.
		 */
		HEADER_MISSING,

		/**
		 * Records wait for a slot, while some instances are idle because they have no
		 * partition. With 3 partitions and 5 instances, 2 are idle. It is reported after
		 * two such checks, ten seconds apart.
		 * <p>
		 * Raise {@code dispatch.max-in-flight}, add partitions, or
		 * <a href="recipes/more-instances.md">relay the records</a>.
		 */
		TOO_FEW_PARTITIONS,

		/**
		 * All connections of a database pool have been in use for three seconds, and
		 * handlers take them
		 * <a href="concepts/limits.md#connections-that-need-no-permit">without a
		 * permit</a>.
		 * <p>
		 * Put their statements into a {@code @Transactional} method, or lower
		 * {@code dispatch.max-in-flight}.
		 */
		POOL_EXHAUSTED,

		/**
		 * Rows wait in the outbox for a service name that has not run for a minute, or in
		 * a schema that no instance reads. All queues of the application report it.
		 * <p>
		 * Start that service, or <a href="operate/outbox.md#rename-the-application">take
		 * its rows over</a>.
		 */
		OUTBOX_STRANDED,

		/**
		 * Records waited in a side or schedule topic that was deleted, or that a mirror
		 * lacks.
		 * <p>
		 * <a href="operate/failover.md#if-copies-are-missing">Mirror the topic, or run
		 * the originals again</a>.
		 */
		COPIES_MISSING,

		/**
		 * A <a href="operate/dead-letters.md#jobs">job</a> on dead letters has made no
		 * progress for a minute. No other job can start meanwhile.
		 * <p>
		 * Remove what it waits for, or cancel it.
		 */
		JOB_STUCK,

		/**
		 * An ordered queue has
		 * <a href="concepts/order.md#when-many-keys-fail">paused</a>, because ten or more
		 * keys have failed in a row.
		 * <p>
		 * Fix the handler. If the records are bad,
		 * <a href="operate/commands.md#end-an-outage-pause">dead-letter them</a>, or
		 * <a href="operate/commands.md#skip-or-dead-letter-all-failing-keys">all records
		 * of the failing keys</a>.
		 */
		KEYS_FAILING,

		/**
		 * Failing or busy keys have stopped their partition, because they cannot be
		 * <a href="concepts/order.md#a-failing-or-busy-key">deferred</a>. Usually there
		 * are more than 64. Or <a href="concepts/order.md#a-held-or-slow-tenant">held
		 * tenants</a> have stopped it, because there are more than about 100, or others
		 * share their keys.
		 * <p>
		 * The finding names the reason and the cure.
		 */
		KEYS_BLOCKING,

		/**
		 * After a reset of an ordered queue,
		 * <a href="operate/offsets.md#rebuild-from-an-ordered-queue">merged letters
		 * run</a> that may be older than other records of their keys.
		 * <p>
		 * Check these keys, and send their current state again if necessary.
		 */
		MERGES_REPEATED,

		/**
		 * Kafka will soon delete an unresolved dead letter, because it has reached three
		 * quarters of the topic's {@code retention.ms} or {@code retention.bytes}.
		 * <p>
		 * Merge or purge the letters, or run the command in the finding, which
		 * <a href="operate/dead-letters.md#how-long-letters-stay">removes the limits</a>.
		 */
		LETTERS_EXPIRING;

		/** Value of the meter tag {@code kind}. */
		public String tag() {
			return name().toLowerCase(java.util.Locale.ROOT);
		}

	}

	/** Names its kind, queue, and topic or partition. It stays when the text changes. */
	public String subjectIn(String queue) {
		return this.kind + " of queue '" + queue + "'" + ((this.topic != null) ? ", " + topicOrPartition() : "");
	}

	/** The text, after its location if it has one, such as {@code trips-0@42: }. */
	public String textWithLocation() {
		String prefix = (this.topic != null)
				? topicOrPartition() + ((this.offset != null) ? "@" + this.offset : "") + ": " : "";
		return prefix + this.text;
	}

	private String topicOrPartition() {
		return this.topic + ((this.partition != null) ? "-" + this.partition : "");
	}

	@Override
	public String toString() {
		return textWithLocation() + " (since " + this.since + ")";
	}

}
