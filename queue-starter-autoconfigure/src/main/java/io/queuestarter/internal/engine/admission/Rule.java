package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * One reason why a record does not run now.
 */
@FunctionalInterface
interface Rule {

	/**
	 * Checks a record. Never blocks.
	 * @param delivery a queued record
	 * @param record its content
	 * @param lane its lane
	 * @return what happens to it, or {@code null} if this rule lets it pass
	 */
	@Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane);

}
