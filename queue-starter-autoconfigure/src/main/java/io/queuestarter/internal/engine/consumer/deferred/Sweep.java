package io.queuestarter.internal.engine.consumer.deferred;

import java.util.Deque;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.deferred.DeferredBacklog;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * One pass over a part of a partition's log, which gives deferred keys their next
 * records. It begins for one key, and also serves each key whose cursor it reaches. A key
 * that has no room for a record keeps its cursor there, and so gets no later record of
 * this sweep. <em>Consumer thread only.</em>
 */
public final class Sweep {

	/** A sweep begins up to this many offsets earlier, to serve other keys as well. */
	private static final long NEAR_OFFSETS = 5_000;

	/** After this many bytes, other keys and partitions have their turn. */
	private static final long MAX_BYTES = 2 * 1024 * 1024;

	/** Bytes that the log holds for a record besides its content. */
	private static final int RECORD_BYTES = 20;

	private final Intake intake;

	private final OwnedPartition partition;

	private final DeferredKeys keys;

	private final DeferredBacklog chosen;

	/** All records before this offset have been offered. */
	private long position;

	private long bytes;

	private Sweep(Intake intake, OwnedPartition partition, DeferredKeys keys, DeferredBacklog chosen) {
		this.intake = intake;
		this.partition = partition;
		this.keys = keys;
		this.chosen = chosen;
		this.position = this.keys.all()
			.stream()
			.filter(this::wantsRecords)
			.mapToLong(DeferredBacklog::cursor)
			.filter((cursor) -> cursor >= chosen.cursor() - NEAR_OFFSETS)
			.min()
			.orElse(chosen.cursor());
	}

	/**
	 * Begins a sweep for the key whose turn it is, or returns null if no key needs
	 * records.
	 */
	public static @Nullable Sweep next(Intake intake, OwnedPartition partition) {
		DeferredKeys keys = Objects.requireNonNull(DeferredKeys.of(partition.ranges().last()));
		DeferredBacklog chosen = intake.admitsDeferred(partition) ? keys.shares().nextToRead() : null;
		return (chosen != null) ? new Sweep(intake, partition, keys, chosen) : null;
	}

	OwnedPartition partition() {
		return this.partition;
	}

	/** The offset from which it needs the log. */
	public long position() {
		return this.position;
	}

	/** Whether it has served its key, or must not go on. */
	public boolean isOver() {
		return this.intake.partition(this.partition.id()) != this.partition
				|| !this.intake.admitsDeferred(this.partition) || !wantsRecords(this.chosen)
				|| this.chosen.cursor() < this.position || this.bytes >= MAX_BYTES;
	}

	private boolean wantsRecords(DeferredBacklog backlog) {
		return backlog.hasRecordsInLog() && this.keys.shares().hasRoom(backlog);
	}

	/**
	 * Offers records to their keys, and removes them from the list until the sweep is
	 * over.
	 * @param records all records of the log from {@link #position()} to {@code end};
	 * earlier ones are ignored
	 */
	public void read(Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
		Set<DeferredBacklog> served = new HashSet<>(this.keys.all());
		served.removeIf((backlog) -> backlog.cursor() < this.position);
		// Later records are left to the partition's own reader.
		long limit = Math.min(end, this.partition.reader().ledger().next());
		while (!records.isEmpty() && records.element().offset() < limit && wantsRecords(this.chosen)
				&& this.intake.admitsDeferred(this.partition)) {
			offer(records.remove(), served, nowNanos);
		}
		this.position = Math.max(this.position,
				records.isEmpty() ? limit : Math.min(limit, records.element().offset()));
		served.forEach((backlog) -> backlog.skipTo(this.position));
	}

	private void offer(ConsumerRecord<byte[], byte[]> record, Set<DeferredBacklog> served, long nowNanos) {
		this.bytes += RangeMemory.sizeOf(record) + RECORD_BYTES;
		DeferredBacklog backlog = this.keys.covering(record);
		if (backlog == null || !served.contains(backlog)) {
			return;
		}
		if (this.keys.shares().hasRoom(backlog)) {
			this.intake.admitDeferred(this.partition, backlog, record, nowNanos);
		}
		else {
			backlog.skipTo(record.offset());
			served.remove(backlog);
		}
	}

}
