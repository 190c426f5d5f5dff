package io.queuestarter.internal.engine.delivery.headers;

import java.time.Duration;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Role of a topic in a queue, and how its records are read. Admission and side topics
 * depend on the {@link Kind}, too; all other code asks for a behaviour.
 *
 * @param source source topic that its records originally come from
 * @param kind type of the topic
 * @param delay minimum age at which its records run
 * @param rank priority of its records: 0 for the highest of the queue, less for lower
 * ones
 */
public record TopicRole(String source, Kind kind, Duration delay, int rank) {

	private TopicRole(String source, Kind kind) {
		this(source, kind, Duration.ZERO, 0);
	}

	/**
	 * Creates the stage of a source topic.
	 * @param topic its name
	 * @return the stage
	 */
	public static TopicRole source(String topic) {
		return new TopicRole(topic, Kind.SOURCE);
	}

	/**
	 * Creates the stage of a side topic.
	 * @param source its source topic
	 * @return the stage
	 */
	public static TopicRole side(String source) {
		return new TopicRole(source, Kind.SIDE);
	}

	/**
	 * Creates the stage of a schedule topic.
	 * @param source its source topic
	 * @return the stage
	 */
	public static TopicRole schedule(String source) {
		return new TopicRole(source, Kind.SCHEDULED);
	}

	/**
	 * Creates the stage of dead letters that are merged.
	 * @param source their source topic
	 * @return the stage
	 */
	public static TopicRole merge(String source) {
		return new TopicRole(source, Kind.DEAD_LETTER);
	}

	/**
	 * Sets when the records of a source topic run.
	 * @param minimumAge minimum age at which they run; copies have reached it
	 * @param newRank their priority, also when they were moved
	 * @return the new stage
	 */
	public TopicRole with(Duration minimumAge, int newRank) {
		return new TopicRole(this.source, this.kind, holdsCopies() ? this.delay : minimumAge, newRank);
	}

	/**
	 * Sets how long the records of a partition wait.
	 * @param partition number of the partition
	 * @return the new stage, or this one unless it is a schedule topic
	 */
	public TopicRole at(int partition) {
		return (this.kind == Kind.SCHEDULED)
				? new TopicRole(this.source, this.kind, Schedule.wait(partition), this.rank) : this;
	}

	private boolean holdsCopies() {
		return this.kind != Kind.SOURCE;
	}

	private boolean holdsWaiting() {
		return this.kind == Kind.SIDE || this.kind == Kind.SCHEDULED;
	}

	/**
	 * Whether this version understands a record.
	 * @param record a record of the topic
	 * @return {@code false} for a copy that a later version has written
	 */
	public boolean canRead(ConsumerRecord<?, ?> record) {
		return !holdsCopies() || CopyFormat.isReadable(record);
	}

	/**
	 * A record as it was polled from its source topic.
	 * @param <K> type of the key
	 * @param <V> type of the value
	 * @param record a record of the topic
	 * @return the same object, unless it is a copy
	 */
	public <K, V> ConsumerRecord<K, V> original(ConsumerRecord<K, V> record) {
		return holdsCopies() ? Origin.restore(record) : record;
	}

	/** Where a record was first read, before any merge. */
	public Origin origin(ConsumerRecord<?, ?> record) {
		return Origin.of(record, holdsCopies());
	}

	/**
	 * The place in the source topic from which a record was copied; null if it is still
	 * there.
	 */
	public @Nullable Origin copiedFrom(ConsumerRecord<?, ?> record) {
		return holdsCopies() ? Origin.written(record) : null;
	}

	/** Merged dead letters restart with 0 attempts. */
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

	/**
	 * Which of the queue's headers the records have.
	 * @return what a further copy can take over
	 */
	public Marks marks() {
		return switch (this.kind) {
			case SOURCE -> Marks.NONE;
			case SIDE, SCHEDULED -> Marks.CURRENT;
			case DEAD_LETTER -> Marks.ORIGIN;
		};
	}

	/**
	 * The memory in which the records wait.
	 * @return the buffer
	 */
	public Buffer buffer() {
		return switch (this.kind) {
			case SOURCE, DEAD_LETTER -> Buffer.COMMON;
			case SIDE -> Buffer.ASIDE;
			case SCHEDULED -> Buffer.NOT_DUE;
		};
	}

	/**
	 * Whether the application chooses where reading starts, by {@code auto.offset.reset}
	 * or a seek.
	 * @return {@code false} if no record may be skipped, because it was polled before
	 */
	public boolean allowsSkipping() {
		return !holdsCopies();
	}

	/**
	 * Whether the records are in a dead-letter topic already. They neither wait for the
	 * end of an outage nor pause the queue, and no stub may replace them.
	 * @return {@code true} during a merge
	 */
	public boolean isSecondChance() {
		return this.kind == Kind.DEAD_LETTER;
	}

	/**
	 * Headers that the queue has added to a record.
	 */
	public enum Marks {

		/** None; headers with their names are the producer's. */
		NONE,

		/** Its origin, and a failure that is over. */
		ORIGIN,

		/** Its origin, and any failure after which it still waits. */
		CURRENT

	}

	/**
	 * Memory for polled records.
	 */
	public enum Buffer {

		/** The queue's buffer, which limits their number and is filled by priority. */
		COMMON,

		/** Memory for moved records, so that they stop no source partition. */
		ASIDE,

		/** Memory for records that only wait for their time. */
		NOT_DUE

	}

	/**
	 * Type of a topic.
	 */
	public enum Kind {

		/** Source topic, written by other applications. */
		SOURCE,

		/**
		 * Side topic, whose partitions are read by the owners of the source partitions.
		 */
		SIDE,

		/** Schedule topic for records that are not due. */
		SCHEDULED,

		/** Dead-letter topic, whose records can be merged, replayed or purged. */
		DEAD_LETTER

	}

}
