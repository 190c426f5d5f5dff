package io.queuestarter.internal.engine.waiting;

import java.util.Deque;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.reread.Pass;

/**
 * The turn of one {@link RefetchQueue}, which restores dropped records until no further
 * one is wanted or fits. Records that retention or compaction has deleted meanwhile are
 * settled and reported as lost. <em>Consumer thread only.</em>
 */
final class RefetchPass implements Pass {

	private final Refetcher refetcher;

	private final RefetchQueue queue;

	/** All records of this pass before this offset have been offered. */
	private long offered;

	private boolean isFull;

	RefetchPass(Refetcher refetcher, RefetchQueue queue, Delivery firstWanted) {
		this.refetcher = refetcher;
		this.queue = queue;
		this.offered = firstWanted.offset();
	}

	@Override
	public PartitionRange range() {
		return this.queue.range();
	}

	@Override
	public long position() {
		Delivery next = this.isFull ? null : this.queue.nextToFetch(this.offered);
		return (next != null) ? next.offset() : OVER;
	}

	@Override
	public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
		MemoryAllowance allowance = this.refetcher.allot(this.queue);
		int compacted = 0;
		this.offered = from;
		while (!records.isEmpty() && !this.isFull) {
			ConsumerRecord<byte[], byte[]> record = records.remove();
			compacted += skipTo(record.offset());
			this.offered++;
			this.queue.firstWanted();
			this.isFull = !this.queue.offer(record, allowance);
		}
		compacted += this.isFull ? 0 : skipTo(end);
		this.refetcher.reportLost(this.queue, compacted, true);
		Delivery first = this.queue.firstWanted();
		if (!this.isFull && first != null && first.offset() < this.offered) {
			this.refetcher.reportChanged(first);
		}
	}

	/** Passes offsets without a record, and returns how many dropped ones they had. */
	private int skipTo(long offset) {
		int lost = (offset > this.offered) ? this.queue.settleLost(this.offered, offset) : 0;
		this.offered = offset;
		return lost;
	}

	@Override
	public void deleted(long from, long logStart) {
		this.refetcher.reportLost(this.queue, this.queue.settleLost(from, logStart), false);
	}

}
