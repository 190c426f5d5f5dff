package io.queuestarter.delivery;

import java.time.Duration;

/**
 * Role of a topic in a queue.
 *
 * @param source source topic that its records originally come from
 * @param kind type of the topic
 * @param delay minimum age at which its records run
 * @param rank priority of its records: 0 for the highest of the queue, less for lower
 * ones
 */
public record Stage(String source, Kind kind, Duration delay, int rank) {

	/**
	 * Creates the stage of a topic without a delay.
	 * @param source source topic that its records originally come from
	 * @param kind type of the topic
	 */
	public Stage(String source, Kind kind) {
		this(source, kind, Duration.ZERO, 0);
	}

	/**
	 * Creates the stage of a source topic.
	 * @param topic its name
	 * @return the stage
	 */
	public static Stage source(String topic) {
		return new Stage(topic, Kind.SOURCE);
	}

	/**
	 * Sets when the records of a source topic run.
	 * @param minimumAge minimum age at which they run
	 * @param newRank their priority, also when they were moved
	 * @return the new stage
	 */
	public Stage with(Duration minimumAge, int newRank) {
		return switch (this.kind) {
			case SOURCE -> new Stage(this.source, this.kind, minimumAge, newRank);
			case SIDE, SCHEDULED -> new Stage(this.source, this.kind, this.delay, newRank);
			case DEAD_LETTER -> this;
		};
	}

	/**
	 * Sets how long the records of a partition wait.
	 * @param partition number of the partition
	 * @return the new stage, or this one unless it is a schedule topic
	 */
	public Stage at(int partition) {
		return (this.kind == Kind.SCHEDULED) ? new Stage(this.source, this.kind, Schedule.wait(partition), this.rank)
				: this;
	}

	/**
	 * Whether the queue itself writes the topic. Its records were already polled once and
	 * must not be skipped.
	 * @return {@code false} for a source topic
	 */
	public boolean isOwn() {
		return this.kind != Kind.SOURCE;
	}

	/**
	 * Whether records were moved to the topic, and only wait there.
	 * @return {@code true} for side and schedule topics
	 */
	public boolean isWaiting() {
		return this.kind == Kind.SIDE || this.kind == Kind.SCHEDULED;
	}

	/**
	 * Whether the topic only keeps time, and passes its records on to the side topic.
	 * @return {@code true} for a schedule topic
	 */
	public boolean keepsTime() {
		return this.kind == Kind.SCHEDULED;
	}

	/**
	 * Whether the records come from a merge.
	 * @return {@code true} for a dead-letter topic
	 */
	public boolean isMerged() {
		return this.kind == Kind.DEAD_LETTER;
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
