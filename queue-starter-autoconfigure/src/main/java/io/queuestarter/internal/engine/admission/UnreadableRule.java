package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;

/**
 * The admission rule for a copy in a side or schedule topic that a later version of this
 * library has written in an unknown format. The record stays unsettled until an instance
 * that can read it owns the partition.
 */
record UnreadableRule() implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		return CopyFormat.isReadable(record) ? null : AdmissionDecision.keep(WaitReason.UNREADABLE);
	}

}
