package io.queuestarter.internal.engine.consumer;

import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.FetchFlowControl;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.PriorityTracker;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionStarter;
import io.queuestarter.internal.engine.consumer.rebalance.PausedPartitions;
import io.queuestarter.internal.engine.crash.CrashSearch;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * The step that admits polled records for the workers, and that keeps polls short while a
 * paused partition may resume. <em>Consumer thread only.</em>
 */
final class Admitter implements PollStep {

	/** Maximum wait for a signal or a delayed record, which keeps snapshots fresh. */
	private static final long LONGEST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/**
	 * Maximum duration of a poll without partitions. With the consumer protocol, Kafka's
	 * client may not fetch in the poll that assigns the first ones.
	 */
	private static final long UNASSIGNED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final ConsumerHost queue;

	private final Intake intake;

	private final FetchFlowControl flowControl;

	private final Membership membership;

	private final PartitionStarter starter;

	private final CrashSearch crashSearch;

	private final PriorityTracker priorities;

	private final PausedPartitions pauses;

	Admitter(ConsumerHost queue, Intake intake, Membership membership, PartitionStarter starter,
			CrashSearch crashSearch, PriorityTracker priorities, PausedPartitions pauses) {
		this.queue = queue;
		this.intake = intake;
		this.flowControl = intake.flowControl();
		this.membership = membership;
		this.starter = starter;
		this.crashSearch = crashSearch;
		this.priorities = priorities;
		this.pauses = pauses;
	}

	void assigned() {
		this.priorities.assigned();
	}

	/**
	 * Polled records stay pending until the pauses of operators are known. They also do
	 * so while the session has lapsed, because admission may copy a record to another
	 * topic, and the partition's new owner would copy it, too.
	 */
	@Override
	public void run(long nowNanos) {
		// The process may have been frozen during a poll or another wait.
		this.membership.run(nowNanos);
		boolean isHeld = !this.queue.arePausesKnown() || this.starter.awaitsFirstCommit() || this.membership.isLapsed();
		// Higher priorities may wait for a suspect, so it must not wait for them.
		boolean isRanked = this.queue.appliesPriorities() && !this.crashSearch.hasSuspectToRunAlone();
		int minRank = isRanked ? this.priorities.highestRankWithBacklog(this.pauses.byContainer()) : Integer.MIN_VALUE;
		this.intake.proceed(isHeld, minRank);
		if (!this.flowControl.busy().isEmpty() || !this.intake.splitPartitions().isEmpty()) {
			this.queue.holdsRecords();
		}
	}

	/**
	 * Whether all partitions are paused until there is room. A brief wait then pays,
	 * because pausing and resuming all of them costs more than fast handlers take.
	 */
	boolean shouldAwaitRoom() {
		return this.flowControl.isAllPaused() && this.flowControl.awaitsCapacity()
				&& this.intake.splitPartitions().isEmpty() && !this.queue.shared().pollBudget().isExceeded();
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		if (this.flowControl.readers().isEmpty()) {
			return UNASSIGNED_NANOS;
		}
		long delay = this.flowControl.nanosUntilDue();
		return (delay == NO_DEADLINE) ? nanosUntilRoomCheck()
				: Math.min(nanosUntilRoomCheck(), Math.max(Math.min(delay, LONGEST_WAIT_NANOS), SHORTEST_NANOS));
	}

	/**
	 * Workers do not interrupt Kafka's poll, so it is short while a paused partition may
	 * resume at any moment. If all are paused, the thread waits for the workers' signal
	 * instead. But no signal comes when a full commit metadata has room again, pending
	 * records must be evicted, a few bytes are free, or a lower priority may start.
	 */
	private long nanosUntilRoomCheck() {
		if (this.flowControl.isAllPaused() && !this.flowControl.isMetadataFull()
				&& !this.flowControl.isBlockedByPending()) {
			return (this.flowControl.hasLowerPriority() || this.flowControl.isFlowingAtByteLimit()) ? SOON_NANOS
					: LONGEST_WAIT_NANOS;
		}
		return this.flowControl.awaitsCapacity() ? SOON_NANOS : NO_DEADLINE;
	}

}
