package io.queuestarter.internal.engine.admission;

import io.queuestarter.internal.engine.deadletter.CopyWriter;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * What happens to a record that does not run now.
 */
sealed interface AdmissionDecision {

	/**
	 * Carries the verdict out.
	 * @param delivery a queued record
	 * @param room parks records of its lane
	 * @param copies writes records to other topics
	 */
	void apply(Delivery delivery, ParkedRecords room, CopyWriter copies);

	/** The record is settled without processing. */
	record Skip() implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords room, CopyWriter copies) {
			delivery.settle(DeliveryState.QUEUED);
		}

	}

	/**
	 * The record stays unsettled, and this instance never runs it.
	 *
	 * @param reason what it waits for
	 */
	record Keep(WaitReason reason) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords room, CopyWriter copies) {
			delivery.waits(this.reason, Delivery.NOT_KNOWN);
		}

	}

	/**
	 * The record waits in memory until a time of day.
	 *
	 * @param reason what it waits for
	 * @param dueMillis the time
	 */
	record WaitUntil(WaitReason reason, long dueMillis) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords room, CopyWriter copies) {
			room.parkUntil(delivery, this.reason, this.dueMillis);
		}

	}

	/**
	 * The record is written to another topic.
	 *
	 * @param destination the topic
	 * @param failure why, or {@link Failure#NONE}
	 * @param fallbackNanos time from which it runs here if writes fail, or
	 * {@link Delivery#NOT_KNOWN} for never
	 */
	record Move(Destination destination, Failure failure, long fallbackNanos) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords room, CopyWriter copies) {
			delivery.waits(WaitReason.MOVE, this.fallbackNanos);
			if (delivery.move(DeliveryState.QUEUED, DeliveryState.DEAD_LETTERING)) {
				copies.publish(delivery, this.failure, this.destination);
			}
		}

	}

}
