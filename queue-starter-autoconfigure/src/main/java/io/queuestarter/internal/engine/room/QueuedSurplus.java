package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import io.queuestarter.internal.engine.admission.AdmissionDecision;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.admission.SurplusRule;
import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Moves <em>surplus</em> records that already wait for a slot, or for the end of their
 * tenant's outage pause, to the side topic. These are the records of a large or paused
 * tenant or slow lane that keep the records of others from being read. The
 * {@link SurplusRule} checks each record when it is polled, but records can fill a
 * partition before it is known whose calls are slow. So this class applies the rule
 * again. <em>Consumer thread only.</em>
 */
public record QueuedSurplus(List<Lane> lanes, SurplusRule rule, CopyWriter copyWriter) {

	boolean isOfSlowLane(Delivery delivery, long nowNanos) {
		return this.rule.slowLanes().isSurplus(delivery, nowNanos);
	}

	void moveSurplus(Iterable<PartitionRange> ranges, long nowNanos) {
		this.rule.slowLanes().sampleIfDue(nowNanos);
		for (int laneIndex = 0; laneIndex < this.lanes.size(); laneIndex++) {
			Lane lane = this.lanes.get(laneIndex);
			if (!lane.isPaused() && (lane.tenantSurplus() != null || this.rule.slowLanes().delaysOthers(laneIndex))) {
				moveSurplusOfLane(ranges, laneIndex, nowNanos);
			}
		}
	}

	private void moveSurplusOfLane(Iterable<PartitionRange> ranges, int laneIndex, long nowNanos) {
		Lane lane = this.lanes.get(laneIndex);
		boolean isCrowded = lane.tenantSurplus() != null && lane.tenantSurplus().isBufferCrowded();
		boolean hasPaces = lane.tenantSurplus() != null && lane.tenantSurplus().hasPaces();
		Map<Delivery, AdmissionDecision> surplus = new LinkedHashMap<>();
		List<Delivery> parked = new ArrayList<>();
		for (PartitionRange range : ranges) {
			boolean isFull = isCrowded || range.window().isSoonFull();
			if (this.rule.appliesTo(range) && !range.queues().isPaused() && (isFull || hasPaces)
					&& this.rule.canMoveFrom(range, lane)) {
				range.ledger().forEachOutstanding((delivery) -> {
					boolean isParked = isFull && delivery.waits().isParkedFor(WaitReason.OUTAGE)
							&& lane.movesPausedTenants();
					boolean isNew = delivery.attempt() == null && delivery.waits().isQueued();
					AdmissionDecision decision = (delivery.context().index() == laneIndex && (isParked || isNew)
							&& (isFull || delivery.waits().isHeld()) && !isSuspect(delivery))
									? this.rule.decide(delivery, lane, true, nowNanos) : null;
					if (decision != null && isParked) {
						parked.add(delivery);
					}
					else if (decision != null) {
						surplus.put(delivery, decision);
					}
				});
			}
		}
		// A quarter of the surplus stays, but at most a quarter of the lane's limit.
		// These records use the slots that become free before the side topic is read.
		int kept = Math.min(lane.dispatcher().limit(), surplus.size()) / 4;
		surplus.keySet().stream().limit(kept).toList().forEach(surplus::remove);
		move(surplus, lane);
		for (Delivery delivery : parked) {
			Destination side = lane.routes().side(delivery);
			if (side != null) {
				lane.settler().interventions().moveAside(delivery, side);
			}
		}
		// A record may have been queued again just before its move.
		parked.stream().map(Delivery::range).distinct().forEach((range) -> range.queues().dropEnded());
	}

	/**
	 * A record that is suspected of a crash must stay, because its copy would not be a
	 * suspect.
	 */
	private static boolean isSuspect(Delivery delivery) {
		return delivery.waits().waitedFor(WaitReason.SUSPECT) && delivery.range().suspects().exist();
	}

	/**
	 * Removes the records from their task queues first, so that none starts while it is
	 * being moved.
	 */
	private void move(Map<Delivery, AdmissionDecision> surplus, Lane lane) {
		Set<Delivery> taken = new HashSet<>();
		surplus.keySet()
			.stream()
			.map((delivery) -> Objects.requireNonNull(delivery.queue()))
			.distinct()
			.forEach((queue) -> queue.drop(
					(delivery) -> surplus.containsKey(delivery) && delivery.attempt() == null && taken.add(delivery)));
		surplus.keySet().retainAll(taken);
		surplus.forEach((delivery, decision) -> decision.apply(delivery, lane.parkedRecords(), this.copyWriter));
	}

}
