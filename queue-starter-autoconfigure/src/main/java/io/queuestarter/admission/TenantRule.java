package io.queuestarter.admission;

import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.deadletter.Destination;
import io.queuestarter.deadletter.Failure;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.TimeSource;

/**
 * Moves the surplus of a tenant to the side topic, so that the records of the others are
 * read. Nothing moves during a pause, in which no other record could run either.
 *
 * @param isFailing whether writes to a topic fail
 * @param time clock
 */
record TenantRule(Predicate<String> isFailing, TimeSource time) implements Rule {

	@Override
	public @Nullable Verdict check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		Tenants tenants = lane.tenants();
		// A backlog hides no new record, so it stays where it is.
		if (tenants == null || delivery.assignment().isBacklog() || tenants.admit(delivery) || lane.isPaused()
				|| lane.room().isPaused(delivery.source())) {
			return null;
		}
		Destination side = lane.routes().side(delivery);
		return (side != null && !this.isFailing.test(side.topic()))
				? new Verdict.Move(side, Failure.NONE, this.time.nanoTime()) : null;
	}

}
