package io.queuestarter.internal.engine.admission;

import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Moves the surplus of a tenant or lane to the side topic, so that the records of the
 * others are read. Nothing moves during a pause, in which no other record could run
 * either.
 *
 * @param slowLanes finds the surplus of lanes
 * @param isOrdered whether the queue is ordered, so that nothing may move
 * @param isFailing whether writes to a topic fail
 */
record SurplusRule(SlowLanes slowLanes, boolean isOrdered, Predicate<String> isFailing) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		this.slowLanes.polled(delivery);
		if (!appliesTo(delivery.range())) {
			return null;
		}
		AdmissionDecision verdict = decide(delivery, lane, false, delivery.admittedNanos());
		if (verdict == null && lane.tenants() != null) {
			lane.tenants().count(delivery);
		}
		return verdict;
	}

	/** A backlog hides no new record, so it stays where it is. */
	boolean appliesTo(PartitionRange range) {
		return !this.isOrdered && !range.isBacklog() && !PartitionUnblocker.isMoved(range);
	}

	/** Decides on a new record, or again on one that was admitted. */
	@Nullable AdmissionDecision decide(Delivery delivery, Lane lane, boolean isAdmitted, long nowNanos) {
		Tenants tenants = lane.tenants();
		// In a lane with tenants, the healthy ones must not move with the slow ones.
		boolean isSurplus = (tenants != null)
				? tenants.isSurplus(delivery, isAdmitted, this.slowLanes.isSurplus(delivery, nowNanos), nowNanos)
				: this.slowLanes.isSurplus(delivery, nowNanos);
		if (!isSurplus || lane.isPaused() || lane.room().isPaused(delivery.source()) || delivery.isWithFormerOwner()) {
			return null;
		}
		Destination side = lane.routes().side(delivery);
		return (side != null && !this.isFailing.test(side.topic()))
				? new AdmissionDecision.Move(side, Failure.NONE, nowNanos) : null;
	}

}
