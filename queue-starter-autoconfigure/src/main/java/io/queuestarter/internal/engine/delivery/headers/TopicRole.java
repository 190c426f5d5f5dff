package io.queuestarter.internal.engine.delivery.headers;

import java.time.Duration;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The role of a topic in a queue: source, side, schedule or dead-letter topic. All but
 * source topics hold copies that the queue has written, so the role decides which headers
 * are trusted and how the records are read. Only the code that manages side topics, or
 * decides whether a polled record runs, waits or is moved (admission), checks the
 * {@link Kind}; all other code calls a method for the behaviour that it needs.
 *
 * @param source source topic that the records originally come from
 * @param delay minimum age at which the records run
 * @param rank priority of the records: 0 for the highest of the queue, negative for lower
 * priorities
 */
public record TopicRole(String source, Kind kind, Duration delay, int rank) {

	private TopicRole(String source, Kind kind) {
		this(source, kind, Duration.ZERO, 0);
	}

	/** Creates the role of a source topic. */
	public static TopicRole source(String topic) {
		return new TopicRole(topic, Kind.SOURCE);
	}

	/** Creates the role of a source topic's side topic. */
	public static TopicRole side(String source) {
		return new TopicRole(source, Kind.SIDE);
	}

	/** Creates the role of a source topic's schedule topic. */
	public static TopicRole schedule(String source) {
		return new TopicRole(source, Kind.SCHEDULED);
	}

	/**
	 * Creates the role of a source topic's dead-letter topic. It is used in a merge, a
	 * job that passes dead letters straight from their topic to the queue's handler.
	 */
	public static TopicRole merge(String source) {
		return new TopicRole(source, Kind.DEAD_LETTER);
	}

	/**
	 * Returns this role with the delay and priority of its source topic.
	 * @param minimumAge age at which records run; ignored for copies, whose originals
	 * have already reached it
	 * @param newRank priority of the records, which also applies to copies
	 */
	public TopicRole withDelayAndRank(Duration minimumAge, int newRank) {
		return new TopicRole(this.source, this.kind, holdsCopies() ? this.delay : minimumAge, newRank);
	}

	/**
	 * Returns the role of one partition. It differs from the topic's role only in a
	 * schedule topic, where each partition has its own delay.
	 */
	public TopicRole forPartition(int partition) {
		return (this.kind == Kind.SCHEDULED)
				? new TopicRole(this.source, this.kind, Schedule.waitTimeOf(partition), this.rank) : this;
	}

	/**
	 * Whether the queue has written the records, so that their headers name their origin.
	 * Otherwise headers with the queue's names come from the producer.
	 */
	public boolean holdsCopies() {
		return this.kind != Kind.SOURCE;
	}

	/**
	 * Whether the failure and retry state in a copy's headers still apply. Those of a
	 * dead letter do not apply in a merge.
	 */
	public boolean holdsWaiting() {
		return this.kind == Kind.SIDE || this.kind == Kind.SCHEDULED;
	}

	/**
	 * Whether this version understands a record. It cannot read copies in a later format.
	 */
	public boolean canRead(ConsumerRecord<?, ?> record) {
		return !holdsCopies() || CopyFormat.isReadable(record);
	}

	/**
	 * Returns a record as it was in its source topic. If the queue has copied the record
	 * to this topic, its original position and timestamp are restored. A record of a
	 * source topic is returned unchanged.
	 */
	public <K, V> ConsumerRecord<K, V> original(ConsumerRecord<K, V> record) {
		return holdsCopies() ? Origin.restore(record) : record;
	}

	/** Where a record was first read, before any merge. */
	public Origin origin(ConsumerRecord<?, ?> record) {
		return Origin.of(record, holdsCopies());
	}

	/**
	 * The position in the source topic from which a record was copied, or null if the
	 * record is no copy.
	 */
	public @Nullable Origin copiedFrom(ConsumerRecord<?, ?> record) {
		return holdsCopies() ? Origin.ofCopy(record) : null;
	}

	/**
	 * Reads the earlier attempts and merges of a record. A dead letter that is being
	 * merged restarts with 0 attempts, and has one more merge.
	 */
	public HeaderHistory history(ConsumerRecord<?, ?> record) {
		return switch (this.kind) {
			case SOURCE -> HeaderHistory.NONE;
			case SIDE, SCHEDULED -> new HeaderHistory(HeaderHistory.number(record, HeaderHistory.ATTEMPTS),
					HeaderHistory.number(record, HeaderHistory.MERGES));
			case DEAD_LETTER -> new HeaderHistory(0, HeaderHistory.number(record, HeaderHistory.MERGES) + 1);
		};
	}

	/** How a record was being retried when it was moved, or null. */
	public @Nullable RetryState retryState(@Nullable ConsumerRecord<?, ?> record) {
		return holdsWaiting() ? RetryState.of(record) : null;
	}

	/** The memory budget against which the polled records count. */
	public Buffer buffer() {
		return switch (this.kind) {
			case SOURCE, DEAD_LETTER -> Buffer.COMMON;
			case SIDE -> Buffer.ASIDE;
			case SCHEDULED -> Buffer.NOT_DUE;
		};
	}

	/**
	 * Whether the application chooses where reading starts, by {@code auto.offset.reset}
	 * or a seek. Copies must never be skipped, because their originals are already
	 * settled.
	 */
	public boolean allowsSkipping() {
		return !holdsCopies();
	}

	/**
	 * Whether the records are dead letters that are being merged. They neither wait for
	 * the end of an outage nor pause the queue. If they fail again, they are never
	 * replaced by a stub (a dead letter without its value).
	 */
	public boolean isMerge() {
		return this.kind == Kind.DEAD_LETTER;
	}

	/**
	 * Whether the records are read by any instance, and not by the owner of their source.
	 */
	public boolean isSchedule() {
		return this.kind == Kind.SCHEDULED;
	}

	/**
	 * Memory for polled records.
	 */
	public enum Buffer {

		/**
		 * The queue's main buffer, which limits the number of records and is filled by
		 * priority.
		 */
		COMMON,

		/**
		 * Separate memory for the records of side topics, so that they cannot stop the
		 * fetching of a source partition.
		 */
		ASIDE,

		/** Memory for the records of schedule topics. */
		NOT_DUE

	}

	/**
	 * Type of a topic.
	 */
	public enum Kind {

		/** Source topic, written by other applications. */
		SOURCE,

		/**
		 * Side topic, which holds records that were moved out of the source topic so that
		 * they do not block it, for example while they wait for a retry. Its partitions
		 * are read by the owners of the source partitions.
		 */
		SIDE,

		/** Schedule topic for records that are not due. */
		SCHEDULED,

		/** Dead-letter topic, whose records can be merged, replayed or purged. */
		DEAD_LETTER

	}

}
