package io.queuestarter.internal.engine.consumer.intake;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.consumer.client.Positions;

/**
 * Drops <em>pending</em> records, which are polled but do not fit into the buffer yet, if
 * they keep other partitions from being fetched. The consumer seeks back, and polls them
 * again when their partition can take them. <em>Consumer thread only.</em>
 */
/*
 * A poll is limited in records, not in bytes, and returns them decompressed. So the
 * consumer stops fetching while its pending records exceed a limit in bytes. The records
 * of one slow, delayed or paused partition would then stop all other partitions. Fetching
 * twice is expensive, so handlers that have enough to do first get two seconds to catch
 * up.
 */
public final class PendingRecordEvictor {

	private static final Logger LOGGER = LoggerFactory.getLogger(PendingRecordEvictor.class);

	private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

	/**
	 * If the pending bytes do not change for this long, records are dropped without
	 * further waiting.
	 */
	private static final long STANDSTILL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

	/** Null for gaps, whose reader returns to the dropped records by itself. */
	private final @Nullable Consumer<?, ?> consumer;

	private final FetchFlowControl flowControl;

	/** Last time at which no partition waited for the pending records of others. */
	private long unblockedNanos;

	private long pendingBytes;

	/** Last time at which the pending bytes changed. */
	private long changedNanos;

	public PendingRecordEvictor(@Nullable Consumer<?, ?> consumer, FetchFlowControl flowControl, long nowNanos) {
		this.consumer = consumer;
		this.flowControl = flowControl;
		this.unblockedNanos = nowNanos;
	}

	/**
	 * Drops pending records if they block another partition. It does so at once if the
	 * buffer has spare bytes for the records of that partition, or if a topic of lower
	 * priority has records, because these must not delay a higher priority. Otherwise it
	 * waits two seconds, or only until the pending bytes have not changed for 250 ms.
	 * <p>
	 * Call it between polls, after the records of the last poll were accepted.
	 */
	public void evictIfNeeded(long nowNanos) {
		if (this.pendingBytes != this.flowControl.pendingBytes()) {
			this.pendingBytes = this.flowControl.pendingBytes();
			this.changedNanos = nowNanos;
		}
		if (!this.flowControl.isBlockedByPending()) {
			this.unblockedNanos = nowNanos;
		}
		else if (this.flowControl.hasSpareBytes() || this.flowControl.hasLowerPriority()
				|| nowNanos - this.unblockedNanos >= MAX_WAIT_NANOS
				|| nowNanos - this.changedNanos >= STANDSTILL_NANOS) {
			drop();
			this.unblockedNanos = nowNanos;
			this.flowControl.proceed();
		}
	}

	/**
	 * Cuts the partitions with the most pending bytes down to an even share, until the
	 * pending records take at most three quarters of their limit.
	 */
	private void drop() {
		List<RangeReader> holders = this.flowControl.readers()
			.stream()
			.filter(RangeReader::hasPending)
			.sorted(Comparator.comparingLong((partition) -> -partition.pending().bytes()))
			.toList();
		long allowed = this.flowControl.limits().pendingBytes() / 4 * 3;
		long excess = this.pendingBytes - allowed;
		for (RangeReader partition : holders) {
			long before = partition.pending().bytes();
			ConsumerRecord<byte[], byte[]> first = (excess > 0)
					? partition.pending().firstBeyond(allowed / holders.size()) : null;
			if (first != null && (this.consumer == null || seekBack(this.consumer, partition, first))) {
				partition.dropFrom(first);
				excess -= before - partition.pending().bytes();
			}
		}
	}

	/** Returns false if the records must stay, because the consumer cannot seek. */
	private static boolean seekBack(Consumer<?, ?> consumer, RangeReader partition,
			ConsumerRecord<byte[], byte[]> first) {
		long position = new Positions(consumer).of(partition.id());
		if (position >= 0 && position < partition.next()) {
			// The log was truncated. A seek would hide that, and could skip new records.
			return false;
		}
		try {
			consumer.seek(partition.id(), new OffsetAndMetadata(first.offset(), first.leaderEpoch(), ""));
			return true;
		}
		catch (IllegalStateException ex) {
			LOGGER.debug("Could not seek in '{}', which is being revoked", partition.id(), ex);
			return false;
		}
	}

}
