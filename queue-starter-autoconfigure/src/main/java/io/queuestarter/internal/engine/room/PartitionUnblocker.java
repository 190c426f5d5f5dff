package io.queuestarter.internal.engine.room;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Lets each partition's {@link BacklogStrategy} make room at intervals, so that the
 * partition stays readable. <em>Consumer thread only.</em>
 */
public final class PartitionUnblocker {

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/**
	 * The interval after records were dropped, because more blocking records may follow.
	 */
	private static final long BUSY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	/** The interval for the room that keys, tenants and lanes share. */
	private static final long SHARE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private final List<Lane> lanes;

	private final Refetcher refetcher;

	/** Moves the records of tenants and lanes that delay others. */
	private final QueuedSurplus surplus;

	private final Blockers blockers;

	private final BacklogStrategies strategies;

	private long lastCheckNanos;

	private long sharedNanos;

	/** Last time at which records were dropped, or were fetched again to move. */
	private long droppedNanos;

	/**
	 * Creates the unblocker of one consumer.
	 * @param moveLogLimit limits the log lines about moved records
	 */
	public PartitionUnblocker(BacklogStrategies.Settings settings, List<Lane> lanes, Refetcher refetcher,
			QueuedSurplus surplus, LogLimit moveLogLimit, long nowNanos) {
		this.lanes = lanes;
		this.refetcher = refetcher;
		this.surplus = surplus;
		this.blockers = new Blockers(lanes, moveLogLimit, nowNanos);
		this.strategies = new BacklogStrategies(settings, lanes, this.blockers, refetcher, surplus);
		this.sharedNanos = nowNanos;
		this.lastCheckNanos = nowNanos;
		this.droppedNanos = nowNanos - INTERVAL_NANOS;
	}

	/** The strategies, from which the intake must choose. */
	public BacklogStrategies strategies() {
		return this.strategies;
	}

	/** The lanes that this instance serves, by index. */
	public List<Lane> lanes() {
		return this.lanes;
	}

	/** The refetcher, which the consumer must poll and close. */
	public Refetcher refetcher() {
		return this.refetcher;
	}

	/**
	 * Checks the partitions if a check is due. Nothing changes while an operator has
	 * paused the queue or the partition.
	 */
	public void unblockIfDue(Iterable<PartitionRange> ranges, long nowNanos) {
		if (nowNanos - this.sharedNanos >= SHARE_INTERVAL_NANOS) {
			this.sharedNanos = nowNanos;
			this.surplus.moveSurplus(ranges, nowNanos);
			this.strategies.shareRoom(ranges, nowNanos);
		}
		boolean isBusy = nowNanos - this.droppedNanos < INTERVAL_NANOS;
		if (nowNanos - this.lastCheckNanos < (isBusy ? BUSY_INTERVAL_NANOS : INTERVAL_NANOS)) {
			return;
		}
		this.lastCheckNanos = nowNanos;
		if (this.lanes.stream().allMatch((lane) -> lane.dispatcher().isPaused())) {
			return;
		}
		this.blockers.watchLanes(ranges, nowNanos);
		for (PartitionRange range : ranges) {
			if (!range.queues().isPaused() && range.backlogs().makeRoom(range, nowNanos)) {
				this.droppedNanos = nowNanos;
			}
		}
	}

}
