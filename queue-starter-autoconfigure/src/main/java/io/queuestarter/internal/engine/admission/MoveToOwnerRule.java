package io.queuestarter.internal.engine.admission;

import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * The admission rule that moves a due scheduled record or a merged dead letter to its
 * side partition. The owner of the record's source partition reads it from there. That
 * instance keeps the partition's key order, and has its share of the rate limit.
 *
 * @param applies whether the record must run on that owner now
 * @param mayRunHere whether the record runs on this instance if the write fails
 */
record MoveToOwnerRule(BooleanSupplier applies, boolean mayRunHere, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		Destination side = this.applies.getAsBoolean() ? lane.routes().side(delivery) : null;
		return (side != null) ? new AdmissionDecision.Move(side, Failure.NONE,
				this.mayRunHere ? this.time.nanoTime() : Delivery.NOT_KNOWN) : null;
	}

}
