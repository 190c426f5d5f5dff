package io.queuestarter.internal.engine.room;

import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.MemoryAllowance;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Chooses the records to <em>drop</em> when a partition's memory or window fills up. A
 * dropped record stays unsettled, but its content is removed from memory until the
 * {@link Refetcher} fetches it again.
 * <p>
 * That is for records that cannot move to the side topic: because the queue is ordered,
 * because it runs a dead-letter listener, or because they are in the side topic already.
 * <em>Consumer thread only.</em>
 */
final class RefetchSelector {

	private final List<Lane> lanes;

	private final boolean isOrdered;

	private final boolean dropsFailed;

	private final Refetcher refetcher;

	RefetchSelector(List<Lane> lanes, boolean isOrdered, boolean readsLetters, Refetcher refetcher) {
		this.dropsFailed = readsLetters && !isOrdered;
		this.lanes = lanes;
		this.isOrdered = isOrdered;
		this.refetcher = refetcher;
	}

	Refetcher refetcher() {
		return this.refetcher;
	}

	/**
	 * Whether dropping records would let a partition be read further. That is so if its
	 * memory is nearly full. If runnable records may lie behind the waiting records, it
	 * is also so once the commit metadata is half full, because consecutive dropped
	 * records need only one entry there. In an ordered queue, only the records of another
	 * lane count as runnable.
	 */
	boolean wouldDroppingHelp(PartitionRange range) {
		boolean isMoved = PartitionUnblocker.isMoved(range);
		boolean hidesOthers = this.isOrdered ? this.lanes.size() > 1 : (isMoved || this.dropsFailed);
		return (this.isOrdered || isMoved || this.dropsFailed)
				&& (range.memory().isNearlySpent() || (hidesOthers && range.window().isMetadataHalfFull()));
	}

	/**
	 * Whether a dead-letter listener has failed for a record, which now waits for its
	 * retry. Such a listener retries without end, and has no topic to move letters to.
	 */
	boolean isFailedLetter(Delivery delivery) {
		return this.dropsFailed && delivery.hasFailed() && delivery.state() == DeliveryState.WAITING;
	}

	/**
	 * Whether a record of a side partition waits for a retry or is paused after a
	 * failure. However short its delay is, it may keep failing for an hour. A record that
	 * was just fetched for its retry does not count while it waits for a limit.
	 */
	static boolean isWaitingRetry(Delivery delivery) {
		if (!PartitionUnblocker.isMoved(delivery.range()) || delivery.attempts() == 0) {
			return false;
		}
		WaitReason reason = delivery.waitsFor();
		return reason == WaitReason.OUTAGE || reason == WaitReason.PAUSE
				|| (delivery.state() == DeliveryState.WAITING && delivery.attempt() != null);
	}

	/**
	 * Returns a test for the records that exceed the memory allowance of their lane and
	 * tenant. In a side partition or an ordered queue, they would keep the records of
	 * others from being read. The test counts the records that it sees, so that the first
	 * records of each lane and tenant stay in memory.
	 */
	Predicate<Delivery> surplus(PartitionRange range, List<Delivery> candidates, Predicate<Delivery> isOfSlowLane) {
		if (this.lanes.size() == 1 && !this.lanes.get(0).hasTenants()) {
			return (delivery) -> false;
		}
		Function<Delivery, Object> laneAndTenant = (delivery) -> Map.entry(delivery.context().index(),
				delivery.waitingTenant());
		MemoryAllowance allowance = this.refetcher.allowance()
			.divide(candidates.stream().map(laneAndTenant).distinct().count());
		Map<Object, LongSummaryStatistics> sizes = new HashMap<>();
		return (delivery) -> {
			if (delivery.state() != DeliveryState.QUEUED || delivery.waitedFor(WaitReason.FETCH)
					|| !(PartitionUnblocker.isMoved(range) || isOfSlowLane.test(delivery))) {
				return false;
			}
			LongSummaryStatistics before = sizes.computeIfAbsent(laneAndTenant.apply(delivery),
					(key) -> new LongSummaryStatistics());
			boolean isSurplus = !allowance.allowsMore(range, before.getSum(), before.getCount());
			before.accept(delivery.size());
			return isSurplus;
		};
	}

	/**
	 * Drops a new record if earlier records of its key, or of its lane and tenant, are
	 * dropped, because it will run after them. That does not apply where failed letters
	 * are dropped, because new letters do not wait for those.
	 */
	void dropIfBehindDropped(Delivery delivery) {
		if (delivery.isDeferred()) {
			// The backlog of its key limits its own memory.
			return;
		}
		if (this.refetcher.isBehindDroppedFollower(delivery)) {
			if (mayDropUntried(delivery)) {
				this.refetcher.dropFollower(delivery);
			}
		}
		else if (!this.dropsFailed && this.refetcher.isBehindDropped(delivery)) {
			drop(delivery);
		}
	}

	/**
	 * Whether a record has had no attempt, and overtakes none that could hold the memory
	 * it needs to come back.
	 */
	static boolean mayDropUntried(Delivery delivery) {
		return !delivery.isBegun() && !delivery.goesBeforeWaiting();
	}

	/** Drops the content of a record, and returns whether that was possible. */
	boolean drop(Delivery delivery) {
		if (delivery.goesBeforeWaiting()) {
			// Records that it has passed could hold the memory that it needs to come
			// back.
			return false;
		}
		if (isFailedLetter(delivery) || isWaitingRetry(delivery)) {
			delivery.forgetAttempt();
		}
		else if (delivery.isBegun()) {
			// The record is about to be retried, and may have just been fetched for
			// that.
			return false;
		}
		if (!this.isOrdered) {
			return this.refetcher.drop(delivery, true);
		}
		// The key is cached while the content is still there. A side partition must not
		// widen its window, because scheduled records of an ordered queue do not run in
		// the order of their offsets.
		delivery.orderKey();
		return this.refetcher.drop(delivery, !PartitionUnblocker.isMoved(delivery.range())
				&& this.lanes.get(0).routes().sideTopics().areConfigured());
	}

}
