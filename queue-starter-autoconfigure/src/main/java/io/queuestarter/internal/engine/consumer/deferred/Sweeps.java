package io.queuestarter.internal.engine.consumer.deferred;

import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.deferred.BacklogInLog;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.reread.RereadClient;

/**
 * Asks for the backlogs of one consumer's deferred keys, tenants and lanes, with one
 * {@link Sweep} at a time in each partition. <em>Consumer thread only.</em>
 */
public final class Sweeps implements RereadClient {

	private final Intake intake;

	private boolean hasParties;

	/**
	 * Whether a partition waits for its {@link BacklogTable#inherited() inherited keys}.
	 */
	private boolean readsKeys;

	public Sweeps(Intake intake) {
		this.intake = intake;
	}

	@Override
	public String subject() {
		return this.hasParties ? "the records of deferred tenants or lanes" : "the records of deferred keys";
	}

	@Override
	public Collection<TopicPartition> partitionsToRead() {
		if (!this.intake.strategies().mayHaveBacklogsInLog()) {
			return List.of();
		}
		// A partition with such backlogs is always busy, and few partitions are.
		List<PartitionRange> ranges = this.intake.flowControl()
			.busy()
			.stream()
			.map(RangeReader::range)
			.filter((range) -> !range.backlogs().isEmpty())
			.toList();
		if (ranges.isEmpty()) {
			return List.of();
		}
		this.readsKeys = false;
		divideMemory(ranges);
		return ranges.stream().map(PartitionRange::partition).toList();
	}

	/**
	 * All backlogs get an equal share. Those of one partition take at most a quarter of
	 * its memory.
	 */
	private void divideMemory(List<PartitionRange> ranges) {
		int count = ranges.stream().mapToInt((range) -> range.backlogs().size()).sum();
		for (PartitionRange range : ranges) {
			BacklogTable table = this.intake.strategies().tableOf(range.partition());
			if (table != null) {
				this.hasParties = !table.parties().isEmpty();
				this.readsKeys |= !table.inherited().areKnown();
				table.setBytes(Math.min(this.intake.bytesToReadAgain() / count * table.size(),
						range.memory().bytes().limit() / 4));
			}
		}
	}

	@Override
	public @Nullable Pass nextPass(TopicPartition id) {
		OwnedPartition partition = this.intake.partition(id);
		BacklogTable table = this.intake.strategies().tableOf(id);
		if (partition == null || table == null) {
			return null;
		}
		Pass sweep = (!table.inherited().takesTurn() && this.intake.admitsAgain(partition))
				? nextSweep(partition, table) : null;
		return (sweep == null && table.inherited().wantsRecords())
				? new InheritedKeysPass(partition.reader().range(), table.inherited()) : sweep;
	}

	@Override
	public boolean needsLargeFetches() {
		return this.readsKeys;
	}

	private @Nullable Pass nextSweep(OwnedPartition partition, BacklogTable table) {
		DeferredParties parties = table.parties();
		if (parties.nextRequest() instanceof DeferredParties.Request request) {
			return new RequestedRecord(this.intake, partition, parties, request);
		}
		BacklogInLog chosen = table.nextToRead();
		return (chosen != null) ? new Sweep(partition, table, chosen) : null;
	}

	/**
	 * One pass over a part of a partition's log, which gives backlogs their next records.
	 * It begins for one backlog, and also serves each whose cursor it reaches. A backlog
	 * that has no room for a record keeps its cursor there, and so gets no later record
	 * of this sweep.
	 */
	private final class Sweep implements Pass {

		/**
		 * A sweep begins up to this many offsets earlier, to serve other backlogs as
		 * well.
		 */
		private static final long NEAR_OFFSETS = 5_000;

		private final OwnedPartition partition;

		private final BacklogTable table;

		private final BacklogInLog chosen;

		/** All records before this offset have been offered. */
		private long position;

		Sweep(OwnedPartition partition, BacklogTable table, BacklogInLog chosen) {
			this.partition = partition;
			this.table = table;
			this.chosen = chosen;
			this.position = this.table.all()
				.stream()
				.filter(this::wantsRecords)
				.mapToLong(BacklogInLog::cursor)
				.filter((cursor) -> cursor >= chosen.cursor() - NEAR_OFFSETS)
				.min()
				.orElse(chosen.cursor());
		}

		@Override
		public PartitionRange range() {
			return this.partition.reader().range();
		}

		/** It is over if it has served its backlog, or must not go on. */
		@Override
		public long position() {
			boolean isOver = Sweeps.this.intake.partition(this.partition.id()) != this.partition
					|| !Sweeps.this.intake.admitsAgain(this.partition) || !wantsRecords(this.chosen)
					|| this.chosen.cursor() < this.position;
			return isOver ? OVER : this.position;
		}

		private boolean wantsRecords(BacklogInLog backlog) {
			return backlog.hasRecordsInLog() && this.table.hasRoom(backlog);
		}

		@Override
		public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
			Set<BacklogInLog> served = new HashSet<>(this.table.all());
			served.removeIf((backlog) -> backlog.cursor() < this.position);
			// Later records are left to the partition's own reader.
			long limit = Math.min(end, this.partition.reader().ledger().next());
			while (!records.isEmpty() && records.element().offset() < limit && wantsRecords(this.chosen)
					&& Sweeps.this.intake.admitsAgain(this.partition)) {
				ConsumerRecord<byte[], byte[]> record = records.remove();
				this.table.covering(record).forEach((backlog) -> offer(record, backlog, served, nowNanos));
			}
			this.position = Math.max(this.position,
					records.isEmpty() ? limit : Math.min(limit, records.element().offset()));
			served.forEach((backlog) -> backlog.skipTo(this.position));
		}

		private void offer(ConsumerRecord<byte[], byte[]> record, BacklogInLog backlog, Set<BacklogInLog> served,
				long nowNanos) {
			if (served.contains(backlog) && !this.table.offer(backlog, record,
					(next, take) -> Sweeps.this.intake.admitAgain(this.partition, next, take), nowNanos)) {
				served.remove(backlog);
			}
		}

		@Override
		public void deleted(long from, long logStart) {
			// The partition's own reader may have polled later records in time.
			this.table.lose(0, Math.min(logStart, range().ledger().next()), Sweeps.this.intake.counts().lost());
		}

	}

}
