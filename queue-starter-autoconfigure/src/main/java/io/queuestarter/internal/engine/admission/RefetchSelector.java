package io.queuestarter.internal.engine.admission;

import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.MemoryAllowance;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Chooses the records that wait in their log: those that cannot move, because the queue
 * is ordered, or runs a dead-letter listener, or they are in the side topic already.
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

	/** Whether dropping records would let a partition be read further. */
	boolean helps(PartitionRange range) {
		boolean isMoved = PartitionUnblocker.isMoved(range);
		boolean hidesOthers = this.isOrdered ? this.lanes.size() > 1 : (isMoved || this.dropsFailed);
		return (this.isOrdered || isMoved || this.dropsFailed)
				&& (range.memory().isNearlySpent() || (hidesOthers && range.window().isCrowded()));
	}

	/**
	 * A dead-letter listener retries without end, and has no topic to move letters to.
	 */
	boolean isFailedLetter(Delivery delivery) {
		return this.dropsFailed && delivery.hasFailed() && delivery.state() == DeliveryState.BACKOFF;
	}

	/**
	 * In a side partition or an ordered queue, a large tenant or a slow lane must not
	 * hide the others. Each keeps its first records in memory.
	 */
	Predicate<Delivery> surplus(PartitionRange range, List<Delivery> held, Predicate<Delivery> isOfSlowLane) {
		if (this.lanes.size() == 1 && this.lanes.get(0).tenants() == null) {
			return (delivery) -> false;
		}
		Function<Delivery, Object> line = (delivery) -> Map.entry(delivery.context().index(), delivery.waitingTenant());
		MemoryAllowance kept = this.refetcher.kept().divide(held.stream().map(line).distinct().count());
		Map<Object, LongSummaryStatistics> sizes = new HashMap<>();
		return (delivery) -> {
			if (delivery.state() != DeliveryState.QUEUED || delivery.waitedFor(WaitReason.FETCH)
					|| !(PartitionUnblocker.isMoved(range) || isOfSlowLane.test(delivery))) {
				return false;
			}
			LongSummaryStatistics before = sizes.computeIfAbsent(line.apply(delivery),
					(key) -> new LongSummaryStatistics());
			boolean isSurplus = !kept.exceeds(range, before.getSum(), before.getCount());
			before.accept(delivery.size());
			return isSurplus;
		};
	}

	/**
	 * A record runs after the dropped ones of its lane and tenant, unless they have
	 * failed.
	 */
	void follow(Delivery delivery) {
		if (!this.dropsFailed && this.refetcher.isBehindDropped(delivery)) {
			drop(delivery);
		}
	}

	/** Scheduled records of an ordered queue do not run in the order of their offsets. */
	boolean drop(Delivery delivery) {
		if (isFailedLetter(delivery)) {
			delivery.forgetAttempt();
		}
		else if (this.dropsFailed && delivery.hasFailed()) {
			// It is about to be retried, and may have just been fetched for that.
			return false;
		}
		if (!this.isOrdered) {
			return this.refetcher.put(delivery, true);
		}
		delivery.orderKey();
		return this.refetcher.put(delivery,
				!PartitionUnblocker.isMoved(delivery.range()) && this.lanes.get(0).routes().sideTopics().exist());
	}

}
