package io.queuestarter.internal.engine.admission;

import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Sends a record to the owner of its source partition, who has its order and its rate.
 *
 * @param applies whether the record needs that owner now
 * @param mayRunHere whether it runs here if writes fail
 * @param time clock
 */
record OwnerRule(BooleanSupplier applies, boolean mayRunHere, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		Destination side = this.applies.getAsBoolean() ? lane.routes().side(delivery) : null;
		return (side != null) ? new AdmissionDecision.Move(side, Failure.NONE,
				this.mayRunHere ? this.time.nanoTime() : Delivery.NOT_KNOWN) : null;
	}

}
