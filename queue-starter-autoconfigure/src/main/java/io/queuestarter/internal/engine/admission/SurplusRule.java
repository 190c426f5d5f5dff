package io.queuestarter.internal.engine.admission;

import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * The admission rule that moves <em>surplus</em> records to the side topic. These are the
 * records with which a large tenant or a slow lane would fill the window or buffer, so
 * that the records of others could not be read. The same holds for a tenant that an
 * outage has paused. Nothing moves during a pause in which no other record could run
 * either.
 *
 * @param slowLanes finds the surplus of lanes
 * @param isOrdered whether the queue is ordered, so that nothing may move
 * @param isFailing whether writes to a topic fail
 */
public record SurplusRule(SlowLanes slowLanes, boolean isOrdered, Predicate<String> isFailing) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		this.slowLanes.polled(delivery);
		if (!appliesTo(delivery.range())) {
			return null;
		}
		AdmissionDecision decision = decide(delivery, lane, false, delivery.polled().admittedNanos());
		if (decision == null && lane.tenantSurplus() != null) {
			lane.tenantSurplus().count(delivery);
		}
		return decision;
	}

	/**
	 * Whether records of a range may move: only those of a source topic in an unordered
	 * queue. A gap of {@code fresh-first} is left alone, because new records are read
	 * beside it anyway.
	 */
	public boolean appliesTo(PartitionRange range) {
		return !this.isOrdered && !range.isGap() && range.role().allowsSkipping();
	}

	/** Whether the side topic of a range can take records now. */
	public boolean canMoveFrom(PartitionRange range, Lane lane) {
		SideTopics topics = lane.routes().sideTopics();
		String source = range.role().source();
		return topics.partitions(source) > 0 && !this.isFailing.test(topics.nameFor(source));
	}

	/**
	 * Returns the move of a surplus record, or null if the record stays.
	 * @param isAdmitted whether the record has passed this rule before, and waits for a
	 * slot
	 */
	public @Nullable AdmissionDecision decide(Delivery delivery, Lane lane, boolean isAdmitted, long nowNanos) {
		// If the former owner of the partition may still run the record, a copy would
		// run it again.
		if (!isSurplus(delivery, lane, isAdmitted, nowNanos) || lane.isPaused()
				|| lane.parkedRecords().isPaused(delivery.source()) || delivery.waits().isWithFormerOwner()
				|| !delivery.waits().mayMove(nowNanos)) {
			return null;
		}
		Destination side = lane.routes().side(delivery);
		return (side != null && !this.isFailing.test(side.topic()))
				? AdmissionDecision.move(side, Failure.NONE, nowNanos) : null;
	}

	private boolean isSurplus(Delivery delivery, Lane lane, boolean isAdmitted, long nowNanos) {
		TenantSurplus tenantSurplus = lane.tenantSurplus();
		if (tenantSurplus == null) {
			return this.slowLanes.isSurplus(delivery, nowNanos);
		}
		Circuit circuit = lane.circuits().of(null);
		if (circuit.pauseOf(delivery.tenant()).isPaused() && lane.movesPausedTenants()) {
			// A tenant that has not failed needs a record for its first trial.
			return !lane.letsStart(delivery.tenant()) && lane.isInTheWay(delivery)
					&& tenantSurplus.isSurplusInOutage(delivery, isAdmitted);
		}
		// In a lane with tenants, the quick tenants must not move with the slow tenants.
		return tenantSurplus.isSurplus(delivery, isAdmitted, this.slowLanes.isSurplus(delivery, nowNanos), nowNanos);
	}

}
