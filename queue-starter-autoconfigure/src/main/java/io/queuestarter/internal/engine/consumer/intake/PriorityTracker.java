package io.queuestarter.internal.engine.consumer.intake;

import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;

/**
 * Finds the highest topic priority that still has records to read, so that lower
 * priorities can wait for it. A blocked or paused partition does not count, because its
 * records could not run anyway. A <em>rank</em> is 0 for the highest priority and
 * negative for the others. <em>Consumer thread only.</em>
 */
public final class PriorityTracker {

	/** For this long after an assignment, an unknown lag counts as a backlog. */
	private static final long UNKNOWN_LAG_NANOS = TimeUnit.SECONDS.toNanos(3);

	private final Consumer<?, ?> consumer;

	private final Intake intake;

	private final TimeSource time;

	private long assignedNanos;

	public PriorityTracker(Consumer<?, ?> consumer, Intake intake, TimeSource time) {
		this.consumer = consumer;
		this.intake = intake;
		this.time = time;
	}

	public void assigned() {
		this.assignedNanos = this.time.nanoTime();
	}

	/**
	 * The highest rank with records to read, or {@link Integer#MIN_VALUE} if there is
	 * none.
	 * @param paused partitions that the container has paused
	 */
	public int highestRankWithBacklog(Set<TopicPartition> paused) {
		return Math.max(highestRankWithBacklog(this.intake.flowControl(), paused),
				highestRankWithBacklog(this.intake.gapFlowControl(), paused));
	}

	private int highestRankWithBacklog(FetchFlowControl flowControl, Set<TopicPartition> paused) {
		int highestRank = Integer.MIN_VALUE;
		for (RangeReader partition : flowControl.readers()) {
			TopicRole role = partition.range().role();
			if (role.rank() > highestRank && partition.usesQueueBuffer() && !paused.contains(partition.id())
					&& !isBlocked(partition)
					&& (partition.hasPending() || partition.range().isGap() || hasMore(partition.id()))) {
				highestRank = role.rank();
			}
		}
		return highestRank;
	}

	/**
	 * Whether further records of the partition could not run, even if slots were free.
	 */
	private boolean isBlocked(RangeReader partition) {
		return partition.isHeld() || partition.range().queues().isPaused() || partition.lacksRoom()
				|| partition.nanosUntilDue(this.time) > 0;
	}

	private boolean hasMore(TopicPartition partition) {
		try {
			long unknown = (this.time.nanoTime() - this.assignedNanos < UNKNOWN_LAG_NANOS) ? 1 : 0;
			return this.consumer.currentLag(partition).orElse(unknown) > 0;
		}
		catch (IllegalStateException ex) {
			// Kafka's client may have removed the partition; the rebalance callback
			// follows.
			return false;
		}
	}

}
