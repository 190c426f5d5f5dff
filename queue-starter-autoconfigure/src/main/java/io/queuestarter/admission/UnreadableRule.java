package io.queuestarter.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.CopyFormat;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.WaitReason;

/**
 * Leaves a record that a later version has written to an instance that can read it.
 */
record UnreadableRule() implements Rule {

	@Override
	public @Nullable Verdict check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		return CopyFormat.isReadable(record) ? null : new Verdict.Keep(WaitReason.UNREADABLE);
	}

}
