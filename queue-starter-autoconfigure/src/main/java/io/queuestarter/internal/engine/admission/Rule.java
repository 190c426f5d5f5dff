package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Checks a polled or merged record for one reason not to run it now. {@link Admission}
 * asks its rules in order, and the first decision applies.
 */
@FunctionalInterface
interface Rule {

	/**
	 * Checks a record in state {@code QUEUED}. Never blocks.
	 * @return what happens to the record, or {@code null} if this rule lets it pass
	 */
	@Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane);

}
