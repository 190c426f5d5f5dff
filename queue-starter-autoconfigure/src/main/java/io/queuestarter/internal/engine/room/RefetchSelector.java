package io.queuestarter.internal.engine.room;

import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.MemoryAllowance;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Chooses the records to <em>drop</em> when a partition's memory or window fills up, and
 * they cannot move. A dropped record stays unsettled, but its content is removed from
 * memory until the {@link Refetcher} fetches it again. <em>Consumer thread only.</em>
 */
record RefetchSelector(List<Lane> lanes, Blockers blockers, Refetcher refetcher, QueuedSurplus surplus,
		boolean keepsOrder) {

	/**
	 * Whether dropping records would let a partition be read further. That is so if its
	 * memory is nearly full. If runnable records may lie behind the waiting records, it
	 * is also so once the commit metadata is half full, because consecutive dropped
	 * records need only one entry there.
	 */
	static boolean wouldDroppingHelp(PartitionRange range, boolean hidesOthers) {
		return range.memory().isNearlySpent() || (hidesOthers && range.window().isMetadataHalfFull());
	}

	/**
	 * Drops the records that keep a range full, and returns whether it has dropped any.
	 * @param isRetry the records that are dropped although they have had an attempt
	 */
	boolean drop(Blockers.Check check, Predicate<Delivery> isRetry) {
		// Retries make room also in an outage pause, which a record behind them may end.
		Predicate<Delivery> isDroppable = !check.anyLaneRuns() ? isRetry
				: isRetry.or((delivery) -> this.blockers.isBlocking(delivery, check)).or(surplus(check));
		boolean hasDropped = false;
		for (Delivery delivery : check.candidates().stream().filter(isDroppable).toList()) {
			if (!delivery.polled().goesBeforeWaiting() && isRetry.test(delivery)) {
				delivery.forgetAttempt();
				hasDropped |= dropContent(delivery);
			}
			else if (mayDropUntried(delivery)) {
				hasDropped |= dropContent(delivery);
			}
		}
		return hasDropped;
	}

	/** Drops records of deferred backlogs, which have no place in the window. */
	void dropStalled(List<Delivery> records) {
		for (Delivery delivery : records) {
			delivery.forgetAttempt();
			this.refetcher.drop(delivery, false);
		}
	}

	/**
	 * An ordered side partition must not widen its window, because its scheduled records
	 * do not run in the order of their offsets.
	 */
	private boolean dropContent(Delivery delivery) {
		if (!this.keepsOrder) {
			return this.refetcher.drop(delivery, true);
		}
		// The key is cached while the content is still there.
		delivery.polled().orderKey();
		return this.refetcher.drop(delivery,
				delivery.range().role().allowsSkipping() && this.lanes.get(0).routes().sideTopics().areConfigured());
	}

	/**
	 * Whether a record of a side partition waits for a retry or is paused after a
	 * failure. However short its delay is, it may keep failing for an hour. A record that
	 * was just fetched for its retry does not count while it waits for a limit.
	 */
	static boolean isWaitingRetry(Delivery delivery) {
		if (delivery.range().role().allowsSkipping() || delivery.attempts() == 0) {
			return false;
		}
		WaitReason reason = delivery.waitsFor();
		return reason == WaitReason.OUTAGE || reason == WaitReason.PAUSE
				|| (delivery.waits().isParked() && delivery.attempt() != null);
	}

	/**
	 * Returns a test for the records that exceed the memory allowance of their lane and
	 * tenant. In a side partition, or in a slow lane, they would keep the records of
	 * others from being read. The test counts the records that it sees, so that the first
	 * records of each lane and tenant stay in memory.
	 */
	private Predicate<Delivery> surplus(Blockers.Check check) {
		if (this.lanes.size() == 1 && !this.lanes.get(0).hasTenants()) {
			return (delivery) -> false;
		}
		Function<Delivery, Object> laneAndTenant = (delivery) -> Map.entry(delivery.context().index(),
				delivery.polled().waitingTenant());
		MemoryAllowance allowance = this.refetcher.allowance()
			.divide(check.candidates().stream().map(laneAndTenant).distinct().count());
		Map<Object, LongSummaryStatistics> sizes = new HashMap<>();
		return (delivery) -> {
			if (!delivery.waits().isQueued() || delivery.waits().waitedFor(WaitReason.FETCH)
					|| (check.range().role().allowsSkipping()
							&& !this.surplus.isOfSlowLane(delivery, check.nowNanos()))) {
				return false;
			}
			LongSummaryStatistics before = sizes.computeIfAbsent(laneAndTenant.apply(delivery),
					(key) -> new LongSummaryStatistics());
			boolean isSurplus = !allowance.allowsMore(check.range(), before.getSum(), before.getCount());
			before.accept(delivery.polled().size());
			return isSurplus;
		};
	}

	/**
	 * Drops a new record if earlier records of its key, or of its lane and tenant, are
	 * dropped, because it will run after them.
	 */
	void dropIfBehindDropped(Delivery delivery) {
		if (this.refetcher.isBehindDroppedFollower(delivery)) {
			if (mayDropUntried(delivery)) {
				this.refetcher.dropFollower(delivery);
			}
		}
		else if (this.refetcher.isBehindDropped(delivery) && mayDropUntried(delivery)) {
			dropContent(delivery);
		}
	}

	/**
	 * Whether a record has had no attempt, and overtakes none that could hold the memory
	 * it needs to come back. One with an attempt may have just been fetched for its
	 * retry.
	 */
	static boolean mayDropUntried(Delivery delivery) {
		return !delivery.isBegun() && !delivery.polled().goesBeforeWaiting();
	}

}
