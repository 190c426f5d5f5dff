package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;

/**
 * Leaves a record that a later version has written to an instance that can read it.
 */
record UnreadableRule() implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		return CopyFormat.isReadable(record) ? null : new AdmissionDecision.Keep(WaitReason.UNREADABLE);
	}

}
