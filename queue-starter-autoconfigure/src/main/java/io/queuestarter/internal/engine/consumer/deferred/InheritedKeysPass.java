package io.queuestarter.internal.engine.consumer.deferred;

import java.util.Deque;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.deferred.InheritedKeys;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.reread.Pass;

/**
 * The pass that reads the keys of the tenants that a former owner has deferred.
 * <em>Consumer thread only.</em>
 */
record InheritedKeysPass(PartitionRange range, InheritedKeys keys) implements Pass {

	@Override
	public long position() {
		return this.keys.wantsRecords() ? this.keys.position() : OVER;
	}

	@Override
	public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
		this.keys.read(records, end, nowNanos);
	}

	/** The sweeps count the loss. */
	@Override
	public void deleted(long from, long logStart) {
	}

}
