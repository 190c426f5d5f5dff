package io.queuestarter.consumer;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.Assignment;
import io.queuestarter.delivery.ByteBudget;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.Progress;
import io.queuestarter.delivery.Stage;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.ledger.AckedSetCodec;

/**
 * Moves the polled records of one consumer to ledger and dispatcher, within the limits,
 * and decides which partitions are paused. <em>Consumer thread only.</em>
 * <p>
 * Polled records beyond the limits stay pending. A partition with pending records is
 * paused, and all are paused while these records take too much memory. Partitions with
 * pending records share free capacity evenly.
 */
public final class Intake {

	private final IntakeLimits limits;

	private final Function<String, Stage> stages;

	private final LaneSorter lanes;

	private final ByteBudget common;

	/**
	 * Bytes of records from side topics; half the limit of the queue, in addition to it.
	 */
	private final ByteBudget aside;

	/** The same for records from schedule topics, which wait for their time. */
	private final ByteBudget scheduled;

	private final IntakeCounts counts;

	private final TimeSource time;

	private final Runnable roomListener;

	/** Encodes the commit metadata. */
	private final AckedSetCodec codec = new AckedSetCodec();

	private final Map<TopicPartition, OwnedPartition> partitions = new LinkedHashMap<>();

	/** Partitions with records, or paused by their own limits. */
	private final Set<OwnedPartition> busy = new LinkedHashSet<>();

	private int turn;

	private final Ranks ranks;

	/** Whether all polled records stay pending. */
	private boolean isHeld;

	/**
	 * Whether all source partitions are paused because too many records are buffered.
	 * Ends at half the limit.
	 */
	private boolean full;

	/** Bytes of the pending records of all partitions. */
	private long pendingBytes;

	/**
	 * Creates the intake of one consumer.
	 * @param limits limits of the queue
	 * @param stages maps a topic to its role
	 * @param lanes dispatches the records
	 * @param common bytes held by all consumers of the queue
	 * @param counts counters shared by all consumers of the queue
	 * @param time clock
	 * @param roomListener called by any thread when a paused partition may have room
	 * again; must be quick
	 */
	public Intake(IntakeLimits limits, Function<String, Stage> stages, LaneSorter lanes, ByteBudget common,
			IntakeCounts counts, TimeSource time, Runnable roomListener) {
		this.limits = limits;
		this.ranks = new Ranks(limits.records());
		this.stages = stages;
		this.lanes = lanes;
		this.common = common;
		this.aside = common.beside(limits.bytes() / 2, roomListener);
		this.scheduled = common.beside(limits.bytes() / 2, roomListener);
		this.counts = counts;
		this.time = time;
		this.roomListener = roomListener;
	}

	/**
	 * Starts reading a partition, for the first time or from another position.
	 * @param partition the partition
	 * @param progress progress so far
	 * @param committed commit that the broker is known to hold, or {@code null} to commit
	 * again
	 * @param life number of the topic's life, which grows each time it is recreated
	 */
	OwnedPartition begin(TopicPartition partition, Progress progress, @Nullable OffsetAndMetadata committed, int life) {
		Stage stage = this.stages.apply(partition.topic()).at(partition.partition());
		ByteBudget budget = switch (stage.buffer()) {
			case COMMON -> this.common;
			case ASIDE -> this.aside;
			case NOT_DUE -> this.scheduled;
		};
		Assignment assignment = new Assignment(partition, stage, progress, this.limits.capacity(), this.codec,
				this.lanes.open(this.limits.partitionRecords() / 2, stage), budget,
				this.common.beside(this.limits.partitionBytes(), this.roomListener), this.roomListener);
		OwnedPartition owned = new OwnedPartition(assignment, committed, life, this.counts);
		this.partitions.put(partition, owned);
		return owned;
	}

	/**
	 * Stops reading a partition. Drops its buffered and pending records, but not those in
	 * flight.
	 * @param partition the partition
	 * @return its state, or {@code null} if it is not read
	 */
	@Nullable OwnedPartition close(TopicPartition partition) {
		OwnedPartition owned = this.partitions.remove(partition);
		if (owned != null) {
			this.busy.remove(owned);
			owned.assignment().close();
		}
		return owned;
	}

	/**
	 * Adds the records of a poll.
	 * @param records the records
	 * @throws IllegalStateException if a partition is not assigned; no record is added
	 * then
	 */
	void accept(ConsumerRecords<byte[], byte[]> records) {
		for (TopicPartition partition : records.partitions()) {
			if (!this.partitions.containsKey(partition)) {
				throw new IllegalStateException("Records of '" + partition + "' which is not assigned");
			}
		}
		for (TopicPartition partition : records.partitions()) {
			OwnedPartition owned = present(partition);
			List<ConsumerRecord<byte[], byte[]>> polled = records.records(partition);
			if (polled.get(0).offset() < owned.next()) {
				owned = goBack(owned, polled.get(0).offset());
			}
			owned.add(polled, this.time);
			this.busy.add(owned);
		}
	}

	/**
	 * Updates the positions after a poll. Must not be called for a poll whose records
	 * were not accepted.
	 * @param positions next offset to fetch by partition
	 */
	void reached(Map<TopicPartition, OffsetAndMetadata> positions) {
		positions.forEach((partition, position) -> {
			OwnedPartition owned = this.partitions.get(partition);
			if (owned != null) {
				reached(owned, position.offset());
			}
		});
	}

	void reached(OwnedPartition partition, long position) {
		partition.reached(position);
		this.busy.add(partition);
	}

	/**
	 * Handles a position that moved back: after an offset reset, a truncated log or a
	 * recreated topic. Records below the offset are not polled again, so settled ones
	 * stay settled and the others run again.
	 */
	private OwnedPartition goBack(OwnedPartition old, long offset) {
		close(old.id());
		List<ConsumerRecord<byte[], byte[]>> below = old.letGo(offset);
		old.ledger().advance();
		OwnedPartition owned = begin(old.id(), old.assignment().progress().below(offset), null, old.life());
		owned.assignment().queues().pause(old.assignment().queues().isPaused());
		owned.add(below, this.time);
		return owned;
	}

	/**
	 * The same for a partition with dropped records, which is polled again from its
	 * watermark.
	 */
	void rewind(OwnedPartition old, long offset) {
		close(old.id());
		old.letGo(offset);
		begin(old.id(), old.assignment().progress().below(offset), null, old.life()).assignment()
			.queues()
			.pause(old.assignment().queues().isPaused());
	}

	/**
	 * Advances the watermarks, dispatches pending records within the limits, and decides
	 * which partitions are paused.
	 */
	void proceed() {
		for (OwnedPartition partition : this.busy) {
			partition.advance();
		}
		if (!this.isHeld) {
			admit();
		}
		int waiting = this.lanes.waiting();
		this.full = this.full ? waiting > this.limits.records() / 2 : waiting >= this.limits.records();
		this.pendingBytes = 0;
		for (OwnedPartition partition : this.busy) {
			this.pendingBytes += partition.pending().bytes();
			partition.setPaused(partition.isPaused() ? !hasRoom(partition) : isFull(partition));
		}
		this.busy.removeIf(OwnedPartition::isIdle);
	}

	private void admit() {
		List<OwnedPartition> waiting = new ArrayList<>();
		for (OwnedPartition partition : this.busy) {
			if (partition.hasPending()) {
				waiting.add(partition);
			}
		}
		Collections.rotate(waiting, this.turn++);
		this.ranks.count(this.busy);
		boolean progress = true;
		while (progress && !waiting.isEmpty()) {
			progress = false;
			int share = Math.max(1, (this.limits.records() - this.lanes.waiting()) / waiting.size());
			for (OwnedPartition partition : waiting) {
				progress |= admit(partition, share);
			}
			waiting.removeIf((partition) -> !partition.hasPending());
		}
	}

	/** Whether records of a lower priority are buffered or wait for room. */
	boolean hasLower() {
		for (OwnedPartition partition : this.busy) {
			if (Ranks.isLow(partition)) {
				return true;
			}
		}
		return false;
	}

	Ranks ranks() {
		return this.ranks;
	}

	void hold(boolean held) {
		this.isHeld = held;
	}

	private boolean admit(OwnedPartition partition, int share) {
		int room = partition.isBuffered() ? Math.min(Math.min(share, this.ranks.room(partition)), Math
			.min(this.limits.records() - this.lanes.waiting(), this.limits.partitionRecords() - waiting(partition)))
				: Integer.MAX_VALUE;
		if (room <= 0) {
			return false;
		}
		long before = partition.ledger().next();
		List<Delivery> admitted = partition.admit(room, this.lanes, this.time);
		this.ranks.buffered(partition, admitted.size());
		this.lanes.submit(partition.assignment(), admitted);
		return partition.ledger().next() != before;
	}

	/** Records that count towards the partition's limit. */
	private static int waiting(OwnedPartition partition) {
		return partition.isBuffered() ? partition.assignment().queues().waiting() : 0;
	}

	private boolean isFull(OwnedPartition partition) {
		Assignment assignment = partition.assignment();
		return isWaiting(partition) || assignment.isFull() || partition.isOverBytes()
				|| waiting(partition) >= this.limits.partitionRecords();
	}

	private boolean hasRoom(OwnedPartition partition) {
		Assignment assignment = partition.assignment();
		return !isWaiting(partition) && !assignment.isFull() && !partition.isOverBytes()
				&& waiting(partition) <= this.limits.partitionRecords() / 2;
	}

	/** Records that were dropped are not polled again before they can be dispatched. */
	private boolean isWaiting(OwnedPartition partition) {
		return partition.hasPending() || (partition.nextPending() != null
				&& (partition.nanosUntilDue(this.time) > 0 || this.ranks.room(partition) <= 0));
	}

	/** Whether no source partition must be fetched now. */
	private boolean isClosed() {
		return this.full || isOverPending();
	}

	private boolean isOverPending() {
		return this.pendingBytes > this.limits.pendingBytes();
	}

	/** Whether a partition waits only because of the pending records of others. */
	boolean isOverflowing() {
		return isClosed() && !this.full && !this.isHeld && !partitions().stream().allMatch(OwnedPartition::isPaused);
	}

	/** Whether unsettled records leave a good part of the buffer free. */
	boolean hasSpareBytes() {
		return this.common.held() < this.limits.bytes() / 4 * 3;
	}

	IntakeLimits limits() {
		return this.limits;
	}

	long pendingBytes() {
		return this.pendingBytes;
	}

	/**
	 * Partitions that must not be fetched now.
	 * @return the partitions
	 */
	List<TopicPartition> paused() {
		if (isClosed()) {
			return partitions().stream().filter(this::isPaused).map(OwnedPartition::id).toList();
		}
		List<TopicPartition> paused = new ArrayList<>();
		for (OwnedPartition partition : this.busy) {
			if (partition.isPaused()) {
				paused.add(partition.id());
			}
		}
		return paused;
	}

	/**
	 * Whether a partition must not be fetched now.
	 * @param partition the partition
	 * @return {@code true} if it is paused by a limit
	 */
	boolean isPaused(OwnedPartition partition) {
		return (partition.isBuffered() ? isClosed() : isOverPending()) || partition.isPaused();
	}

	/**
	 * Partitions that this consumer reads.
	 * @return the partitions, a view
	 */
	Collection<OwnedPartition> partitions() {
		return this.partitions.values();
	}

	/**
	 * Assignments of these partitions.
	 * @return the assignments, a view
	 */
	Iterable<Assignment> assignments() {
		return () -> this.partitions.values().stream().map(OwnedPartition::assignment).iterator();
	}

	OwnedPartition present(TopicPartition partition) {
		return Objects.requireNonNull(this.partitions.get(partition));
	}

	@Nullable OwnedPartition partition(TopicPartition partition) {
		return this.partitions.get(partition);
	}

	IntakeCounts counts() {
		return this.counts;
	}

	/** The broker's limit for commit metadata is lower than expected. */
	void shortenCommits() {
		this.codec.shorten();
	}

	/**
	 * Whether a paused partition may resume as soon as records are settled.
	 * @return {@code true} if there is one
	 */
	boolean isShortOfRoom() {
		if (isClosed() && this.busy.size() < this.partitions.size()) {
			return true;
		}
		for (OwnedPartition partition : this.busy) {
			if (isClosed() || (partition.isPaused() && partition.nanosUntilDue(this.time) == 0)) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Time until the next record of a delayed topic may run.
	 * @return the time, or {@link Long#MAX_VALUE} if no record waits for its time
	 */
	long nanosUntilDue() {
		long least = Long.MAX_VALUE;
		for (OwnedPartition partition : this.busy) {
			long left = partition.nanosUntilDue(this.time);
			least = (left > 0) ? Math.min(least, left) : least;
		}
		return least;
	}

	/**
	 * Whether a partition is paused because its commit metadata has no room for more
	 * records. No single record in flight makes room, so no signal follows.
	 */
	boolean isCrowded() {
		for (OwnedPartition partition : this.busy) {
			if (partition.isPaused() && !partition.ledger().isFull() && partition.assignment().isFull()) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Whether all assigned partitions are paused, and there is at least one.
	 * @return {@code true} if a fetch would return nothing
	 */
	boolean isAllPaused() {
		if (this.partitions.isEmpty() || isClosed()) {
			return !this.partitions.isEmpty() && partitions().stream().allMatch(this::isPaused);
		}
		return this.busy.size() == this.partitions.size() && this.busy.stream().allMatch(OwnedPartition::isPaused);
	}

}
