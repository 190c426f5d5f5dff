package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.freshfirst.Backlog;

/**
 * The progress of {@code fresh-first} for operators, on one instance or on all.
 *
 * @param backlog number of old records that are read beside new records
 * @param secondsLeft time until they are finished at their recent throughput, or {@code
 * null} while that is unknown or changes
 * @param ageSeconds time for which the oldest waiting new record has waited
 */
public record BacklogFigures(long backlog, @Nullable Double secondsLeft, double ageSeconds) {

	/** Nothing waits. */
	public static final BacklogFigures NONE = new BacklogFigures(0, 0.0, 0);

	/**
	 * Sums up the partitions of an instance. The time left follows from their total
	 * throughput, because they share the slots.
	 */
	public static BacklogFigures of(List<PartitionView> views, Instant now) {
		long records = 0;
		Backlog.Pace pace = Backlog.Pace.NONE;
		Instant oldest = now;
		for (PartitionView view : views) {
			Backlog partitionBacklog = view.old();
			records += partitionBacklog.records();
			pace = pace.plus(partitionBacklog.pace());
			oldest = (partitionBacklog.newSince() != null && partitionBacklog.newSince().isBefore(oldest))
					? partitionBacklog.newSince() : oldest;
		}
		double perSecond = pace.steady();
		Double left = (perSecond > 0) ? Double.valueOf(Math.ceil(records / perSecond)) : null;
		return new BacklogFigures(records, (records > 0) ? left : NONE.secondsLeft,
				Duration.between(oldest, now).toMillis() / 1000.0);
	}

	/**
	 * Adds the figures of another instance. The time left is that of the slower instance.
	 */
	public BacklogFigures plus(BacklogFigures other) {
		double age = Math.max(this.ageSeconds, other.ageSeconds);
		if (other.backlog == 0) {
			return new BacklogFigures(this.backlog, this.secondsLeft, age);
		}
		Double left = (this.secondsLeft != null && other.secondsLeft != null)
				? Double.valueOf(Math.max(this.secondsLeft, other.secondsLeft)) : null;
		return new BacklogFigures(this.backlog + other.backlog, left, age);
	}

}
