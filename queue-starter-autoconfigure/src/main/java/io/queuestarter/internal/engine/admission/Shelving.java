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
import io.queuestarter.internal.engine.delivery.range.Assignment;
import io.queuestarter.internal.engine.waiting.Portion;
import io.queuestarter.internal.engine.waiting.Shelf;

/**
 * Chooses the records that wait in their log: those that cannot move, because the queue
 * is ordered or they are in the side topic already. <em>Consumer thread only.</em>
 */
final class Shelving {

	private final List<Lane> lanes;

	private final boolean isOrdered;

	private final Shelf shelf;

	Shelving(List<Lane> lanes, boolean isOrdered, Shelf shelf) {
		this.lanes = lanes;
		this.isOrdered = isOrdered;
		this.shelf = shelf;
	}

	Shelf shelf() {
		return this.shelf;
	}

	/** Whether dropping records would let a partition be read further. */
	boolean helps(Assignment assignment) {
		boolean isMoved = Relief.isMoved(assignment);
		boolean hidesOthers = this.isOrdered ? this.lanes.size() > 1 : isMoved;
		return (this.isOrdered || isMoved)
				&& (assignment.memory().isNearlySpent() || (hidesOthers && assignment.window().isCrowded()));
	}

	/**
	 * In a side partition or an ordered queue, a large tenant or a slow lane must not
	 * hide the others. Each keeps its first records in memory.
	 */
	Predicate<Delivery> surplus(Assignment assignment, List<Delivery> held, Predicate<Delivery> isOfSlowLane) {
		if (this.lanes.size() == 1 && this.lanes.get(0).tenants() == null) {
			return (delivery) -> false;
		}
		Function<Delivery, Object> line = (delivery) -> Map.entry(delivery.context().index(), delivery.waitingTenant());
		Portion kept = this.shelf.kept().divide(held.stream().map(line).distinct().count());
		Map<Object, LongSummaryStatistics> sizes = new HashMap<>();
		return (delivery) -> {
			if (delivery.state() != DeliveryState.QUEUED || delivery.waitedFor(WaitReason.FETCH)
					|| !(Relief.isMoved(assignment) || isOfSlowLane.test(delivery))) {
				return false;
			}
			LongSummaryStatistics before = sizes.computeIfAbsent(line.apply(delivery),
					(key) -> new LongSummaryStatistics());
			boolean isSurplus = !kept.exceeds(assignment, before.getSum(), before.getCount());
			before.accept(delivery.size());
			return isSurplus;
		};
	}

	/** A record runs after the dropped ones of its lane and tenant. */
	void follow(Delivery delivery) {
		if (this.shelf.isBehindDropped(delivery)) {
			shelve(delivery);
		}
	}

	/** Scheduled records of an ordered queue do not run in the order of their offsets. */
	boolean shelve(Delivery delivery) {
		if (!this.isOrdered) {
			return this.shelf.put(delivery, true);
		}
		delivery.orderKey();
		return this.shelf.put(delivery,
				!Relief.isMoved(delivery.assignment()) && this.lanes.get(0).routes().sideTopics().exist());
	}

}
