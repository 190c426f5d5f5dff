package io.queuestarter.internal.engine.consumer.snapshot;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.RetryCutOff;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Lets other threads inspect and pause the polled, unsettled records of one partition, on
 * behalf of operators. Each call sees the records as they are at that time. A
 * {@link Delivery} is such a record with its state. <em>Thread-safe.</em>
 */
public final class OpenRecords {

	private static final int MAX_CELLS = 200;

	private final PartitionRanges ranges;

	/** The offsets in gaps that were not polled when this object was created. */
	private final OffsetRanges unread;

	/**
	 * The range with the newest offsets at that time. A new gap starts another range.
	 */
	private final PartitionRange last;

	/** The first offset that was not read at that time. Markers count as read. */
	private final long next;

	private final TimeSource time;

	/** The records that were next to enter a ledger when this object was created. */
	private final List<ConsumerRecord<byte[], byte[]>> pending;

	OpenRecords(OwnedPartition partition, TimeSource time) {
		RangeReader reader = partition.reader();
		this.pending = partition.readers().stream().flatMap((each) -> Stream.ofNullable(each.nextPending())).toList();
		this.last = reader.range();
		this.ranges = this.last.ranges();
		this.unread = this.ranges.unread();
		this.next = reader.hasPending() ? reader.ledger().next() : reader.expectedPosition();
		this.time = time;
	}

	public TopicPartition partition() {
		return this.last.partition();
	}

	TopicRole role() {
		return this.last.role();
	}

	List<ConsumerRecord<byte[], byte[]>> pending() {
		return this.pending;
	}

	/** Short id of the topic from which the records were polled, or empty if unknown. */
	public String topicId() {
		return this.ranges.topicId();
	}

	/**
	 * Whether records are held back by the search for a record that crashes the process.
	 */
	public boolean hasSuspects() {
		return this.ranges.suspects().exist();
	}

	/**
	 * Whether the partition has left a new gap since this object was created.
	 * @return {@code true} if unsettled records may have left the ledger
	 */
	public boolean hasJumped() {
		return this.ranges.last() != this.last;
	}

	/**
	 * The lowest offset from which records of backlogs may wait in the log, or
	 * {@link Long#MAX_VALUE}. Which offsets they have is unknown.
	 */
	public long backlogsFrom() {
		return this.ranges.backlogs().from();
	}

	/**
	 * Whether a record cannot end yet, because it waits behind the first record of a
	 * backlog, or may do so in the log.
	 */
	public boolean mayAwaitItsTurn(long offset) {
		if (offset < backlogsFrom() || this.ranges.backlogs().hasTurn(offset)) {
			return false;
		}
		Delivery delivery = find(offset);
		return delivery == null || delivery.isInBacklog();
	}

	/**
	 * Whether a record is certainly finished. A record that is not in memory may instead
	 * wait in the log, or be on its way to another owner.
	 */
	public boolean isFinished(long offset) {
		if (!hasRead(offset) || offset >= backlogsFrom()) {
			return false;
		}
		List<Delivery> found = new ArrayList<>(1);
		forEach((delivery) -> {
			if (delivery.offset() == offset) {
				found.add(delivery);
			}
		});
		// Asked again, because the record may have returned to the log meanwhile.
		return found.isEmpty() && hasRead(offset) && offset < backlogsFrom();
	}

	/** Whether an offset was polled, and the partition has not given it up since. */
	public boolean hasRead(long offset) {
		return offset < this.next && !this.unread.contains(offset) && !hasJumped() && !isRevoked();
	}

	/** Whether the partition goes, or has gone, to another owner. */
	public boolean isRevoked() {
		return this.ranges.isRevoked();
	}

	/** Whether records of a key up to an offset may wait in the log. */
	public boolean mayHoldKey(long digest, long lastOffset) {
		return backlogsFrom() <= lastOffset && this.ranges.backlogs().mayHoldKey(digest, lastOffset);
	}

	/**
	 * Whether a record of this partition is unread, or may wait in the log in a backlog.
	 */
	public boolean mayWaitInLog(ConsumerRecord<byte[], byte[]> record) {
		return !hasRead(record.offset()) || this.ranges.backlogs().mayHold(record);
	}

	/** See {@link BacklogStrategy#actOutOfTurn}. */
	public @Nullable CompletableFuture<Boolean> actOutOfTurn(long offset, Consumer<Delivery> action) {
		return this.ranges.backlogs().actOutOfTurn(offset, action);
	}

	/**
	 * The lowest offset for which {@link #mayWaitInLog} can hold; -1 if it is unknown.
	 */
	public long firstInLog() {
		return Math.min(Math.min(this.next, backlogsFrom()),
				(this.unread.size() > 0) ? this.unread.first(0) : Long.MAX_VALUE);
	}

	/** Lets the copies below an offset skip the delay of their schedule partition. */
	public void hurryTo(long end) {
		this.ranges.hurryTo(end);
	}

	/** The backlogs that have left the window. */
	public List<? extends BacklogStrategy.Backlog> backlogs() {
		return this.ranges.backlogs().all();
	}

	/** A backlog that has a record of a key up to an offset in the log, or null. */
	public BacklogStrategy.@Nullable Backlog backlogBefore(long digest, long lastOffset) {
		return this.ranges.backlogs().holding(digest, lastOffset);
	}

	/** The backlog of a key if that has left the window, or null. */
	public BacklogStrategy.@Nullable Backlog backlogOf(long digest) {
		return this.ranges.backlogs().find(digest);
	}

	/**
	 * Finds the record at an offset. Returns null if it is settled or not polled yet.
	 */
	public @Nullable Delivery find(long offset) {
		List<Delivery> found = new ArrayList<>(1);
		this.ranges.forEachOutstanding((delivery) -> {
			if (delivery.offset() == offset && !delivery.isEnded()) {
				found.add(delivery);
			}
		});
		return found.isEmpty() ? null : found.get(0);
	}

	/**
	 * The unsettled records with the lowest offsets, in order. They hold the watermark,
	 * or will do so next.
	 */
	public List<OpenRecord> first(int maxRecords) {
		List<Delivery> first = new ArrayList<>();
		this.ranges.all().forEach((range) -> range.ledger().forEachOutstanding(maxRecords, first::add));
		this.ranges.backlogs().forEachOutstanding(first::add);
		return first.stream()
			.distinct()
			.sorted(Comparator.comparingLong(Delivery::offset))
			.limit(maxRecords)
			.map((delivery) -> OpenRecord.of(delivery, this.time))
			.filter(Objects::nonNull)
			.toList();
	}

	/** Adds the numbers of waiting records to the given counts, by reason. */
	public void countWaiting(Map<WaitReason, Integer> counts) {
		this.ranges.forEachOutstanding((delivery) -> {
			WaitReason reason = OpenRecord.waitOf(delivery);
			if (reason != null) {
				counts.merge(reason, 1, Integer::sum);
			}
		});
	}

	/**
	 * Visits the records that are not settled, also those that a rebalance has taken
	 * away.
	 * @param visitor called for each; in each range and for each backlog, the lowest
	 * offset first
	 */
	public void forEach(Consumer<Delivery> visitor) {
		this.ranges.forEachOutstanding((delivery) -> {
			if (!delivery.isEnded() || delivery.state() == DeliveryState.RELEASED) {
				visitor.accept(delivery);
			}
		});
	}

	/**
	 * Summarizes the offsets from {@code from} to {@code end}, exclusive, as a row of at
	 * most 200 cells for display. With 1,000 offsets, each cell stands for five.
	 */
	public List<Cell> cells(long from, long end) {
		int number = (int) Math.min(Math.max(0, end - from), MAX_CELLS);
		Cell[] cells = new Cell[number];
		Arrays.fill(cells, Cell.FINISHED);
		// Which offsets the backlogs have is unknown.
		OffsetRanges gaps = (backlogsFrom() < end) ? OffsetRanges.EMPTY.missing(Math.max(from, backlogsFrom()), end)
				: this.unread.between(from, end);
		for (int gap = 0; gap < gaps.size(); gap++) {
			Arrays.fill(cells, (int) ((gaps.first(gap) - from) * number / (end - from)),
					(int) ((gaps.last(gap) - from) * number / (end - from)) + 1, Cell.WAITING);
		}
		this.ranges.forEachOutstanding((delivery) -> {
			if (delivery.offset() >= from && delivery.offset() < end) {
				int cell = (int) ((delivery.offset() - from) * number / (end - from));
				Cell own = Cell.of(delivery);
				cells[cell] = (own.compareTo(cells[cell]) > 0) ? own : cells[cell];
			}
		});
		return List.of(cells);
	}

	/**
	 * Pauses or continues the partition. Records in flight finish, and no other starts.
	 */
	public void pause(boolean isPaused) {
		this.ranges.all().forEach((range) -> range.queues().pause(isPaused));
	}

	/**
	 * The lowest offset at which a settled record may still lack its listener's
	 * acknowledgement.
	 */
	public long firstUnacknowledged() {
		return this.ranges.unacknowledged().first();
	}

	/**
	 * Ends the retry delays of the copies that were written before a cut-off. They enter
	 * the ledger without waiting, and stay due if they move to another topic.
	 */
	public void endStoredRetryDelays(RetryCutOff cutOff) {
		this.ranges.endRetryDelays(cutOff);
	}

	/**
	 * State of a cell. If its records differ, the constant that is declared last wins.
	 */
	public enum Cell {

		/** All records are finished. */
		FINISHED,

		/** A record waits for its first attempt. */
		WAITING,

		/** A handler runs. */
		RUNNING,

		/**
		 * A record has failed and runs again later, or waits for its dead-letter topic.
		 */
		FAILED;

		static Cell of(Delivery delivery) {
			DeliveryState state = delivery.state();
			if (delivery.isEnded()) {
				return FINISHED;
			}
			if (state == DeliveryState.IN_FLIGHT || state == DeliveryState.DECIDING) {
				return RUNNING;
			}
			return delivery.hasFailed() ? FAILED : WAITING;
		}

	}

}
