package io.queuestarter.internal.engine.admission;

import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * The result of an admission rule for a polled record that must not run now: it is
 * skipped, kept, parked until a time, or moved to another topic.
 */
@FunctionalInterface
public interface AdmissionDecision {

	/**
	 * The record is settled without processing, because it is meant for another group or
	 * lane. {@link Admission} counts it.
	 */
	AdmissionDecision SKIP = (delivery, parkedRecords, copyWriter) -> delivery.settle(DeliveryState.QUEUED);

	/** Carries the decision out for a record in state {@code QUEUED}. */
	void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter);

	/** The record stays unsettled, and this instance never runs it. */
	static AdmissionDecision keep(WaitReason reason) {
		return (delivery, parkedRecords, copyWriter) -> delivery.waits().noteWait(reason, Delivery.NOT_KNOWN);
	}

	/** The record waits in memory until a time of day. */
	static AdmissionDecision waitUntil(WaitReason reason, long dueMillis) {
		return (delivery, parkedRecords, copyWriter) -> parkedRecords.parkUntil(delivery, reason, dueMillis);
	}

	/**
	 * The record is copied to another topic, and is then settled in its own partition.
	 * @param failure the failure that the copy reports, or {@link Failure#NONE}
	 * @param fallbackNanos time from which the record runs without the move if writes
	 * fail, or {@link Delivery#NOT_KNOWN} for never
	 */
	static AdmissionDecision move(Destination destination, Failure failure, long fallbackNanos) {
		return (delivery, parkedRecords, copyWriter) -> {
			delivery.waits().noteWait(WaitReason.MOVE, fallbackNanos);
			if (delivery.move(DeliveryState.QUEUED, DeliveryState.COPYING)) {
				copyWriter.publish(delivery, failure, destination);
			}
		};
	}

}
