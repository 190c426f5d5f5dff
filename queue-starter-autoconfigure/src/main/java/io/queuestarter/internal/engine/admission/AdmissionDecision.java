package io.queuestarter.internal.engine.admission;

import org.jspecify.annotations.Nullable;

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
public sealed interface AdmissionDecision {

	/** Carries the decision out for a record in state {@code QUEUED}. */
	void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter);

	/**
	 * The record is settled without processing.
	 *
	 * @param count counts the record, or is {@code null} if it is meant for another group
	 * or lane, which {@link Admission} counts
	 */
	record Skip(@Nullable Runnable count) implements AdmissionDecision {

		Skip() {
			this(null);
		}

		@Override
		public void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter) {
			if (delivery.settle(DeliveryState.QUEUED) && this.count != null) {
				this.count.run();
			}
		}

	}

	/**
	 * The record is older than {@code max-age}.
	 *
	 * @param rule decides how it ends
	 */
	record Expire(MaxAgeRule rule) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter) {
			this.rule.expire(delivery);
		}

	}

	/**
	 * The record stays unsettled, and this instance never runs it.
	 *
	 * @param reason what it waits for
	 */
	record Keep(WaitReason reason) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter) {
			delivery.noteWait(this.reason, Delivery.NOT_KNOWN);
		}

	}

	/**
	 * The record waits in memory until a time of day.
	 *
	 * @param reason what it waits for
	 */
	record WaitUntil(WaitReason reason, long dueMillis) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter) {
			parkedRecords.parkUntil(delivery, this.reason, this.dueMillis);
		}

	}

	/**
	 * The record is copied to another topic, and is then settled in its own partition.
	 *
	 * @param destination the topic
	 * @param failure the failure that the copy reports, or {@link Failure#NONE}
	 * @param fallbackNanos time from which the record runs without the move if writes
	 * fail, or {@link Delivery#NOT_KNOWN} for never
	 */
	record Move(Destination destination, Failure failure, long fallbackNanos) implements AdmissionDecision {

		@Override
		public void apply(Delivery delivery, ParkedRecords parkedRecords, CopyWriter copyWriter) {
			delivery.noteWait(WaitReason.MOVE, this.fallbackNanos);
			if (delivery.move(DeliveryState.QUEUED, DeliveryState.COPYING)) {
				copyWriter.publish(delivery, this.failure, this.destination);
			}
		}

	}

}
