package io.queuestarter.internal.engine.consumer.intake;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;

/**
 * The back pressure of one Kafka consumer. It moves polled records to ledger and
 * dispatcher as far as the limits allow, and decides which partitions are not fetched.
 * <em>Consumer thread only.</em>
 * <p>
 * A polled record is <em>pending</em> until it enters the ledger, and then
 * <em>buffered</em> until it gets a slot. Partitions with pending records share the free
 * buffer evenly: if 90 records fit and three partitions wait, each adds 30.
 * <p>
 * A partition with pending records is paused unless it {@linkplain ReadAhead reads
 * ahead}. All partitions are paused while the pending records take too much memory.
 */
public final class FetchFlowControl {

	private final IntakeLimits limits;

	private final LaneSorter lanes;

	private final IntSupplier buffered;

	private final ByteBudget bytes;

	private final TimeSource time;

	private final Map<TopicPartition, RangeReader> readers = new LinkedHashMap<>();

	/** Partitions with records, or paused by their own limits. */
	private final Set<RangeReader> busy = new LinkedHashSet<>();

	/** Rotates the partitions, so that each is served first in turn. */
	private int turn;

	private final PriorityCheck priorityCheck;

	private final ReadAhead readAhead;

	/** Whether all polled records stay pending. */
	private boolean isHeld;

	/**
	 * Whether all source partitions are paused because too many records are buffered.
	 * Ends at half the limit.
	 */
	private boolean isBufferFull;

	/** Bytes of the pending records of all partitions. */
	private long pendingBytes;

	/**
	 * Starts without partitions.
	 * @param buffered returns the number of buffered records
	 * @param bytes counts and limits the size of the unsettled records
	 */
	FetchFlowControl(IntakeLimits limits, LaneSorter lanes, IntSupplier buffered, ByteBudget bytes, TimeSource time) {
		this.limits = limits;
		this.priorityCheck = new PriorityCheck(limits.records());
		this.readAhead = new ReadAhead(limits, time.nanoTime());
		this.lanes = lanes;
		this.buffered = buffered;
		this.bytes = bytes;
		this.time = time;
	}

	/**
	 * Begins to read a partition, or replaces its reader with that of another span of
	 * offsets.
	 */
	void put(RangeReader reader) {
		this.busy.remove(this.readers.put(reader.id(), reader));
		if (!reader.range().backlogs().isEmpty()) {
			this.busy.add(reader);
		}
	}

	void remove(TopicPartition partition) {
		this.busy.remove(this.readers.remove(partition));
	}

	public Collection<RangeReader> readers() {
		return this.readers.values();
	}

	@Nullable RangeReader reader(TopicPartition partition) {
		return this.readers.get(partition);
	}

	/** Partitions that have records, or that are paused by their own limits. */
	public Collection<RangeReader> busy() {
		return this.busy;
	}

	boolean isHeld() {
		return this.isHeld;
	}

	ByteBudget bytes() {
		return this.bytes;
	}

	public void add(RangeReader reader, List<ConsumerRecord<byte[], byte[]>> records) {
		reader.add(records, this.time);
		this.busy.add(reader);
	}

	/**
	 * Updates the positions after a poll. Must not be called for a poll whose records
	 * were not accepted.
	 * @param positions next offset to fetch by partition
	 */
	public void reached(Map<TopicPartition, OffsetAndMetadata> positions) {
		positions.forEach((partition, position) -> {
			RangeReader owned = this.readers.get(partition);
			if (owned != null) {
				reached(owned, position.offset());
			}
		});
	}

	public void reached(RangeReader partition, long position) {
		partition.reached(position);
		this.busy.add(partition);
	}

	/**
	 * Advances the watermarks, dispatches pending records within the limits, and decides
	 * which partitions are paused.
	 */
	void proceed() {
		for (RangeReader partition : this.busy) {
			partition.advance();
		}
		if (!this.isHeld) {
			admit();
		}
		int waiting = this.buffered.getAsInt();
		this.isBufferFull = this.isBufferFull ? waiting > this.limits.records() / 2 : waiting >= this.limits.records();
		this.pendingBytes = 0;
		for (RangeReader partition : this.busy) {
			this.pendingBytes += partition.pending().bytes();
			partition.setPaused(mustPause(partition));
			if (partition.isPaused() && partition.isOverBytes() && !partition.range().window().isFull()) {
				partition.range().memory().noteBlocked();
			}
		}
		this.readAhead.choose(this.busy, this.pendingBytes, this.time.nanoTime());
		this.busy.removeIf(RangeReader::isIdle);
	}

	/**
	 * Measures, if due, whether full partitions must be fetched ahead because others are
	 * at their end. {@link #proceed} applies the result.
	 */
	public void measureReadAheadIfDue(Positions positions, long nowNanos) {
		this.readAhead.measureIfDue(readers(), positions::isAtEnd, nowNanos);
	}

	private void admit() {
		List<RangeReader> waiting = new ArrayList<>();
		for (RangeReader partition : this.busy) {
			if (partition.hasPending()) {
				waiting.add(partition);
			}
		}
		Collections.rotate(waiting, this.turn++);
		this.priorityCheck.recount(this.busy);
		boolean progress = true;
		while (progress && !waiting.isEmpty()) {
			progress = false;
			int share = Math.max(1, (this.limits.records() - this.buffered.getAsInt()) / waiting.size());
			for (RangeReader partition : waiting) {
				progress |= admit(partition, share);
			}
			waiting.removeIf((partition) -> !partition.hasPending());
		}
	}

	/**
	 * Whether any partition below the highest priority has records, or is paused by its
	 * own limits. The consumer then checks often, because no signal tells it when a lower
	 * priority may start.
	 */
	public boolean hasLowerPriority() {
		for (RangeReader partition : this.busy) {
			if (PriorityCheck.isLowerPriority(partition)) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Sets which records may enter the ledger from now on.
	 * @param held whether all polled records stay pending
	 * @param minRank lowest priority whose records may enter
	 */
	void setAdmission(boolean held, int minRank) {
		this.isHeld = held;
		this.priorityCheck.setMinRank(minRank);
	}

	/**
	 * Moves pending records of a partition to ledger and dispatcher. Returns whether any
	 * entered the ledger.
	 */
	private boolean admit(RangeReader partition, int share) {
		int maxRecords = partition.usesQueueBuffer()
				? Math.min(Math.min(share, this.priorityCheck.remainingFor(partition)),
						Math.min(this.limits.records() - this.buffered.getAsInt(),
								this.limits.partitionRecords() - waiting(partition)))
				: Integer.MAX_VALUE;
		if (maxRecords <= 0) {
			return false;
		}
		long before = partition.ledger().next();
		List<Delivery> admitted = partition.admit(maxRecords, this.lanes, this.time);
		this.priorityCheck.buffered(partition, admitted.size());
		this.lanes.submit(partition.range(), admitted);
		return partition.ledger().next() != before;
	}

	/** Records that count towards the partition's limit. */
	private static int waiting(RangeReader partition) {
		return partition.usesQueueBuffer() ? partition.range().queues().buffered() : 0;
	}

	/**
	 * A partition resumes only at half of its limit of buffered records, so that it does
	 * not pause and resume for each record.
	 */
	private boolean mustPause(RangeReader partition) {
		int limit = this.limits.partitionRecords();
		return isFetchUseless(partition) || partition.lacksRoom()
				|| (partition.isPaused() ? waiting(partition) > limit / 2 : waiting(partition) >= limit);
	}

	/**
	 * Whether a fetch is useless, because the partition still has pending records or its
	 * gap is read completely. Records that were evicted from memory are not fetched again
	 * before they can be dispatched.
	 */
	private boolean isFetchUseless(RangeReader partition) {
		return partition.hasPending() || partition.isAtEnd() || (partition.nextPending() != null && (partition.isHeld()
				|| partition.nanosUntilDue(this.time) > 0 || this.priorityCheck.remainingFor(partition) <= 0));
	}

	/**
	 * Whether a limit of the whole consumer stops the fetching of all source partitions.
	 */
	private boolean isFetchingStopped() {
		return this.isBufferFull || this.readAhead.isAtLimit() || exceedsPendingLimit();
	}

	private boolean exceedsPendingLimit() {
		return this.pendingBytes > this.limits.pendingBytes();
	}

	/**
	 * Whether a partition waits only because of the pending records of others.
	 * {@link PendingRecordEvictor} then drops some of these records.
	 */
	public boolean isBlockedByPending() {
		return exceedsPendingLimit() && !this.isBufferFull && !this.isHeld
				&& !readers().stream().allMatch(RangeReader::isPaused);
	}

	/**
	 * Whether unsettled records leave more than a quarter of the byte budget free, so
	 * that other partitions could add records if they were fetched.
	 */
	boolean hasSpareBytes() {
		return this.bytes.held() < this.bytes.limit() / 4 * 3;
	}

	IntakeLimits limits() {
		return this.limits;
	}

	long pendingBytes() {
		return this.pendingBytes;
	}

	/** Partitions that must not be fetched now. */
	public List<TopicPartition> paused() {
		if (isFetchingStopped()) {
			return readers().stream().filter(this::isPaused).map(RangeReader::id).toList();
		}
		List<TopicPartition> paused = new ArrayList<>();
		for (RangeReader partition : this.busy) {
			if (!partition.wantsRecords()) {
				paused.add(partition.id());
			}
		}
		return paused;
	}

	/** Whether a partition must not be fetched now. */
	public boolean isPaused(RangeReader partition) {
		return (partition.usesQueueBuffer() ? isFetchingStopped() : exceedsPendingLimit()) || !partition.wantsRecords();
	}

	/**
	 * Whether a paused partition may resume as soon as records are settled, so that the
	 * next poll must be short. A partition that only waits for a delay does not count.
	 */
	public boolean awaitsCapacity() {
		if (isFetchingStopped() && this.busy.size() < this.readers.size()) {
			return true;
		}
		for (RangeReader partition : this.busy) {
			if (isFetchingStopped() || (partition.isPaused() && partition.nanosUntilDue(this.time) == 0)) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Time until the next record of a delayed topic may run, or {@link Long#MAX_VALUE} if
	 * no record waits for its time.
	 */
	public long nanosUntilDue() {
		long shortest = Long.MAX_VALUE;
		for (RangeReader partition : this.busy) {
			long left = partition.nanosUntilDue(this.time);
			shortest = (left > 0) ? Math.min(shortest, left) : shortest;
		}
		return shortest;
	}

	/**
	 * Whether a partition is paused because its commit metadata cannot describe more
	 * records. No signal wakes the consumer when that ends, because it does not depend on
	 * one particular record.
	 */
	public boolean isMetadataFull() {
		for (RangeReader partition : this.busy) {
			if (partition.isPaused() && !partition.ledger().isFull() && partition.range().window().isFull()) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Whether a partition takes records as fast as others free their memory. A few small
	 * records do not wake the consumer.
	 */
	public boolean isFlowingAtByteLimit() {
		for (RangeReader partition : this.busy) {
			if (partition.isPaused() && partition.range().memory().isNearlySpent()
					&& partition.isFlowing(this.time.nanoTime())) {
				return true;
			}
		}
		return false;
	}

	/** Whether all assigned partitions are paused, and there is at least one. */
	public boolean isAllPaused() {
		if (this.readers.isEmpty() || isFetchingStopped()) {
			return !this.readers.isEmpty() && readers().stream().allMatch(this::isPaused);
		}
		for (RangeReader partition : this.busy) {
			if (partition.wantsRecords()) {
				return false;
			}
		}
		return this.busy.size() == this.readers.size();
	}

}
