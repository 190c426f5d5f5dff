package io.queuestarter.internal.engine.room;

import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.BiPredicate;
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
 * Chooses the records to <em>drop</em> when a partition's memory or window fills up, and
 * they cannot move. A dropped record stays unsettled, but its content is removed from
 * memory until the {@link Refetcher} fetches it again. <em>Consumer thread only.</em>
 *
 * @param isRetry the records that are dropped although they have had an attempt
 * @param mayBeSurplus the records that are dropped beyond the allowance of their lane and
 * tenant, at a given time
 * @param dropContent drops the content of a record, and returns whether that was possible
 */
record RefetchSelector(List<Lane> lanes, Blockers blockers, Refetcher refetcher, Predicate<Delivery> isRetry,
		BiPredicate<Delivery, Long> mayBeSurplus, Predicate<Delivery> dropContent) {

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
	 */
	boolean drop(Blockers.Check check) {
		// Retries make room also in an outage pause, which a record behind them may end.
		Predicate<Delivery> isDroppable = !check.anyLaneRuns() ? this.isRetry
				: this.isRetry.or((delivery) -> this.blockers.isBlocking(delivery, check)).or(surplus(check));
		boolean hasDropped = false;
		for (Delivery delivery : check.candidates().stream().filter(isDroppable).toList()) {
			hasDropped |= drop(delivery);
		}
		return hasDropped;
	}

	/**
	 * Whether a record of a side partition waits for a retry or is paused after a
	 * failure. However short its delay is, it may keep failing for an hour. A record that
	 * was just fetched for its retry does not count while it waits for a limit.
	 */
	private static boolean isWaitingRetry(Delivery delivery) {
		if (delivery.attempts() == 0) {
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
	private Predicate<Delivery> surplus(Blockers.Check check) {
		if (this.lanes.size() == 1 && !this.lanes.get(0).hasTenants()) {
			return (delivery) -> false;
		}
		Function<Delivery, Object> laneAndTenant = (delivery) -> Map.entry(delivery.context().index(),
				delivery.waitingTenant());
		MemoryAllowance allowance = this.refetcher.allowance()
			.divide(check.candidates().stream().map(laneAndTenant).distinct().count());
		Map<Object, LongSummaryStatistics> sizes = new HashMap<>();
		return (delivery) -> {
			if (delivery.state() != DeliveryState.QUEUED || delivery.waitedFor(WaitReason.FETCH)
					|| !this.mayBeSurplus.test(delivery, check.nowNanos())) {
				return false;
			}
			LongSummaryStatistics before = sizes.computeIfAbsent(laneAndTenant.apply(delivery),
					(key) -> new LongSummaryStatistics());
			boolean isSurplus = !allowance.allowsMore(check.range(), before.getSum(), before.getCount());
			before.accept(delivery.size());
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
		else if (this.refetcher.isBehindDropped(delivery)) {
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
	private boolean drop(Delivery delivery) {
		if (delivery.goesBeforeWaiting()) {
			// Records that it has passed could hold the memory that it needs to come
			// back.
			return false;
		}
		if (this.isRetry.test(delivery)) {
			delivery.forgetAttempt();
		}
		else if (delivery.isBegun()) {
			// The record is about to be retried, and may have just been fetched for
			// that.
			return false;
		}
		return this.dropContent.test(delivery);
	}

	/** Creates the selector for each kind of partition. */
	record Factory(List<Lane> lanes, Blockers blockers, Refetcher refetcher, QueuedSurplus surplus) {

		RefetchSelector ofLetters() {
			return of(FailedLetters::isFailed, this.surplus::isOfSlowLane,
					(letter) -> this.refetcher.drop(letter, true));
		}

		RefetchSelector ofCopies() {
			return of(RefetchSelector::isWaitingRetry, (copy, now) -> true, (copy) -> this.refetcher.drop(copy, true));
		}

		RefetchSelector ofOrderedSource() {
			return of((delivery) -> false, this.surplus::isOfSlowLane,
					(delivery) -> dropInOrder(delivery, this.lanes.get(0).routes().sideTopics().areConfigured()));
		}

		/**
		 * A side partition must not widen its window, because scheduled records of an
		 * ordered queue do not run in the order of their offsets.
		 */
		RefetchSelector ofOrderedCopies() {
			return of(RefetchSelector::isWaitingRetry, (copy, now) -> true, (copy) -> dropInOrder(copy, false));
		}

		private boolean dropInOrder(Delivery delivery, boolean widensWindow) {
			// The key is cached while the content is still there.
			delivery.orderKey();
			return this.refetcher.drop(delivery, widensWindow);
		}

		private RefetchSelector of(Predicate<Delivery> isRetry, BiPredicate<Delivery, Long> mayBeSurplus,
				Predicate<Delivery> dropContent) {
			return new RefetchSelector(this.lanes, this.blockers, this.refetcher, isRetry, mayBeSurplus, dropContent);
		}

	}

}
