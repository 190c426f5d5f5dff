package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.freshfirst.Backlog;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Snapshot of a partition for operators. Meters, findings and endpoints read it, because
 * only the consumer thread may read the partition itself.
 *
 * @param partition topic and number
 * @param scheduled whether it is the partition of a schedule topic
 * @param scheduledInMemory number of tracked records that wait for their scheduled time
 * @param paused whether a limit stops the partition from being fetched
 * @param commit last commit
 * @param watermark lowest unsettled offset
 * @param unmovedSince time since which the watermark has not moved although there is
 * work; otherwise the time of the snapshot
 * @param next offset after the last record in the ledger
 * @param log last known start and end of the log
 * @param window number of records that can be tracked
 * @param tracked number of records tracked from the watermark on
 * @param settled number of tracked records that are settled
 * @param outstanding number of tracked records that are not settled
 * @param outstandingByLane outstanding records of each served lane, by index
 * @param head record that holds the watermark, or {@code null} if none does
 * @param waitsSince timestamp of the record that has waited longest for a slot, or {@code
 * null} if none waits or this is no source partition
 * @param delayedUntil when the next record may run, or {@code null} if it need not wait
 * @param held whether the partition is paused by an operator, by the application, or
 * because the group does not answer
 * @param excused last time at which the watermark waited for a reason that is no fault,
 * such as a pause; only the time after it counts as stuck
 * @param old the old records that {@code fresh-first} has jumped over
 * @param settledAhead number of offsets from {@code next} on that an earlier owner has
 * settled
 * @param deferred the backlogs that wait in the log
 */
public record PartitionView(TopicPartition partition, boolean scheduled, int scheduledInMemory, boolean paused,
		Commit commit, long watermark, Instant unmovedSince, long next, LogBounds log, int window, int tracked,
		int settled, int outstanding, List<Integer> outstandingByLane, @Nullable OpenRecord head,
		@Nullable Instant waitsSince, @Nullable Instant delayedUntil, boolean held, Instant excused, Backlog old,
		long settledAhead, DeferredView deferred) {

	/** Last committed offset, or -1 if unknown. */
	public long committed() {
		return this.commit.offset();
	}

	/** Last known end of the log, or -1 if unknown. */
	public long end() {
		return this.log.end();
	}

	/** Fill level of the window, from 0 to 1. */
	public double fill() {
		return (double) this.tracked / this.window;
	}

	/**
	 * Lag of the consumer group.
	 * @return end minus committed offset, or -1 if one of them is unknown
	 */
	public long lag() {
		return (end() < 0 || committed() < 0) ? -1 : end() - committed();
	}

	/**
	 * Number of records that could run now: the lag without the scheduled records, or 0
	 * if the lag is unknown. If a scheduled record holds the watermark, the settled
	 * records after it do not count either.
	 */
	public long backlog() {
		if (this.deferred.hasBacklogs()) {
			// The lag has all records that have finished since the oldest backlog began.
			return Math.max(0, unfinished() - notDue());
		}
		boolean isHeld = this.head != null && this.head.waitsFor() == WaitReason.SCHEDULE;
		return this.scheduled ? 0 : Math.max(0, lag() - notDue() - (isHeld ? this.settled : 0));
	}

	/**
	 * Number of unsettled records, in memory or in the log, including scheduled records.
	 */
	public long unfinished() {
		long read = Math.max(this.next, Math.max(committed(), this.log.start()));
		return this.outstanding + this.deferred.recordsInLog() + this.old.unread().count()
				+ Math.max(0, end() - Math.max(0, read) - this.settledAhead);
	}

	/**
	 * Number of settled records above the watermark. With deferred backlogs, it is
	 * estimated from the offsets, and is what runs again if the commit's metadata is
	 * ignored.
	 */
	public int finished() {
		return !this.deferred.hasBacklogs() ? this.settled : (int) Math.min(Integer.MAX_VALUE, Math.max(0,
				this.next + this.settledAhead - this.watermark - this.outstanding - this.deferred.recordsInLog()));
	}

	/**
	 * Whether an offset was polled, so that it is neither in a gap nor beyond the last
	 * polled record.
	 */
	public boolean isPolled(long offset) {
		return offset < Math.max(this.next, committed()) && !this.old.unread().contains(offset);
	}

	/**
	 * Number of records that must not run yet, because they are scheduled or wait for the
	 * delay of their queue.
	 */
	public long early() {
		return (this.delayedUntil != null && !this.scheduled)
				? unfinished() - this.outstanding - this.deferred.recordsInLog() + notDue() : notDue();
	}

	/**
	 * Time for which a fault holds the watermark. A pause, an outage, a requested delay,
	 * a backlog and a call within its timeout are no such faults.
	 */
	public Duration stuckFor(Instant now) {
		Instant since = this.excused.isAfter(this.unmovedSince) ? this.excused : this.unmovedSince;
		return (since.isBefore(now) && unfinished() > 0 && waitsFor().isFault()) ? Duration.between(since, now)
				: Duration.ZERO;
	}

	/** Why the watermark does not advance, if it is stalled. */
	public StallReason waitsFor() {
		return StallReason.of(this.head, this.paused, this.held);
	}

	/**
	 * Number of scheduled records: all unfinished records of a schedule partition, and
	 * otherwise those that wait in memory.
	 */
	public long notDue() {
		return this.scheduled ? unfinished() : this.scheduledInMemory;
	}

	/**
	 * Time at which retention may delete the record that holds the watermark.
	 * @return the time, or {@code null} if no record holds it or records do not expire
	 */
	public @Nullable Instant expiry() {
		Duration retention = this.log.retention();
		return (this.head == null || retention == null) ? null : this.head.timestamp().plus(retention);
	}

	/**
	 * Last commit of the partition.
	 *
	 * @param offset last committed offset, or -1 if unknown
	 * @param metadataLength length of the commit metadata, in characters
	 * @param truncated whether the metadata had no room for all settled offsets
	 * @param failingSince time of the first failed commit since the last success, or
	 * {@code null} if the last commit succeeded
	 * @param savedNanos the broker has all progress that was made before this time
	 */
	public record Commit(long offset, int metadataLength, boolean truncated, @Nullable Instant failingSince,
			long savedNanos) {

	}

}
