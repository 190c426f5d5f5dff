package io.queuestarter.internal.engine.delivery.range;

import java.util.List;
import java.util.function.ToIntFunction;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.TaskQueue;

/**
 * The dispatcher's queues in which the records of one partition, or of one of its gaps,
 * wait for a slot. A gap is a range of old records that {@code fresh-first} has jumped
 * over. Each list has one queue for each lane, at the lane's index. A record's lane (its
 * class of traffic) and zone (where it comes from, such as an availability zone) are read
 * from its headers. <em>Immutable.</em>
 *
 * @param own records of this instance's zone, or without a zone
 * @param remote records of other zones, which run only while no regular record waits;
 * empty if zones are not separated
 * @param failed records that had an attempt before they were moved to a side or schedule
 * topic, or before their content was dropped. They share the quota of slots for retries.
 * Empty for the source topic of an unordered queue
 */
public record PartitionTasks(List<TaskQueue<Delivery>> own, List<TaskQueue<Delivery>> remote,
		List<TaskQueue<Delivery>> failed) {

	/** Creates the queues of a partition without lanes. */
	public static PartitionTasks of(TaskQueue<Delivery> queue) {
		return new PartitionTasks(List.of(queue), List.of(), List.of());
	}

	/**
	 * Number of waiting records in the lane that has the fewest.
	 * @return the number, without records of other zones
	 */
	public int waiting() {
		return fewest(TaskQueue::waiting);
	}

	/**
	 * Number of records that count towards the buffer limit, in the lane that has the
	 * fewest. So the partition is still fetched while any lane needs records, even if
	 * another lane has many. Records of other zones, and of tenants at their limit, do
	 * not count.
	 */
	public int buffered() {
		return fewest(TaskQueue::buffered);
	}

	/** Whether newer records supersede those of their key that wait. */
	public boolean supersede() {
		return this.own.getFirst().supersedes();
	}

	/** Number of unsettled records for which the commit need not keep space. */
	int beyondWindow() {
		return supersede() ? this.own.getFirst().capacity() : 0;
	}

	private int fewest(ToIntFunction<TaskQueue<Delivery>> count) {
		int fewest = Integer.MAX_VALUE;
		for (TaskQueue<Delivery> queue : this.own) {
			fewest = Math.min(fewest, count.applyAsInt(queue));
		}
		return fewest;
	}

	/**
	 * Drops all waiting records. Running attempts continue.
	 */
	public void close() {
		this.own.forEach(TaskQueue::close);
		this.remote.forEach(TaskQueue::close);
		this.failed.forEach(TaskQueue::close);
	}

	/** Pauses or continues the partition. Running attempts continue. */
	public void pause(boolean isPaused) {
		this.own.forEach((queue) -> queue.pause(isPaused));
		this.remote.forEach((queue) -> queue.pause(isPaused));
		this.failed.forEach((queue) -> queue.pause(isPaused));
	}

	/**
	 * Whether the partition is paused. {@link #pause} changes all its queues, so the
	 * first one stands for all.
	 */
	public boolean isPaused() {
		return this.own.get(0).isPaused();
	}

	/**
	 * Sets whether the records of other task queues go first.
	 * @param isYielding {@code true} for the old records of a gap, which yield to new
	 * records, and for records that unread ones may supersede
	 */
	public void yieldToOthers(boolean isYielding) {
		this.own.forEach((queue) -> queue.yieldToOthers(isYielding));
		this.remote.forEach((queue) -> queue.yieldToOthers(isYielding));
	}

	/**
	 * Finds the oldest among the first records of all lanes.
	 * @return the record, or {@code null} if no record of this instance's zone waits for
	 * a slot
	 */
	public @Nullable Delivery first() {
		Delivery oldest = null;
		for (TaskQueue<Delivery> queue : this.own) {
			Delivery first = queue.first();
			oldest = (first != null && (oldest == null || first.polled().timestamp() < oldest.polled().timestamp()))
					? first : oldest;
		}
		return oldest;
	}

	/**
	 * Whether waiting records will start by themselves, because the first record of some
	 * lane is not paused.
	 */
	public boolean hasUnpausedRecords() {
		return this.own.stream()
			.map(TaskQueue::first)
			.anyMatch((first) -> first != null && first.waitsFor() != WaitReason.PAUSE);
	}

	/** Drops the records that have ended while they waited. */
	public void dropEnded() {
		this.own.forEach((queue) -> queue.drop(Delivery::isEnded));
		this.remote.forEach((queue) -> queue.drop(Delivery::isEnded));
	}

	/** Number of lanes, at least 1. */
	public int lanes() {
		return this.own.size();
	}

	/** Queue for a lane and zone; null if this instance does not serve the lane. */
	public @Nullable TaskQueue<Delivery> of(RecordContext context, boolean hasFailed) {
		if (!context.isServed()) {
			return null;
		}
		if (hasFailed && !this.failed.isEmpty()) {
			return this.failed.get(context.index());
		}
		return ((context.remote() && !this.remote.isEmpty()) ? this.remote : this.own).get(context.index());
	}

}
