package io.queuestarter.admission;

import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.deadletter.Destination;
import io.queuestarter.deadletter.Failure;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.Stage;
import io.queuestarter.delivery.TimeSource;

/**
 * Sends a record to the owner of its source partition, who has its order and its rate.
 * This concerns due records of the schedule topic, and merged dead letters.
 *
 * @param isOrdered whether the queue is ordered
 * @param hasNoRate whether this instance has no share of the group's rate
 * @param time clock
 */
record OwnerRule(boolean isOrdered, BooleanSupplier hasNoRate, TimeSource time) implements Rule {

	@Override
	public @Nullable Verdict check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		Stage stage = delivery.assignment().stage();
		boolean isBound = stage.isMerged() ? this.isOrdered || this.hasNoRate.getAsBoolean() : stage.keepsTime();
		Destination side = isBound ? lane.routes().side(delivery) : null;
		if (side == null) {
			return null;
		}
		return new Verdict.Move(side, Failure.NONE,
				(this.isOrdered || stage.isMerged()) ? Delivery.NOT_KNOWN : this.time.nanoTime());
	}

}
