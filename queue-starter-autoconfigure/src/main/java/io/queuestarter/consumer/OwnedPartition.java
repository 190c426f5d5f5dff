package io.queuestarter.consumer;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.context.RecordContext;
import io.queuestarter.delivery.Assignment;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.DeliveryState;
import io.queuestarter.delivery.Stage;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.ledger.CrashMark;
import io.queuestarter.ledger.PartitionLedger;

/**
 * A partition that this consumer reads: its pending records, its last commit and the life
 * of its topic. Reading from another position creates a new object, so late results
 * cannot change it. <em>Consumer thread only.</em>
 */
final class OwnedPartition {

	private final Assignment assignment;

	private final IntakeCounts counts;

	private final PendingRecords pending = new PendingRecords();

	/** Offset after the last polled record, including offsets without records. */
	private long reached = -1;

	private boolean paused;

	/** Last commit that the broker acknowledged. */
	private @Nullable OffsetAndMetadata committed;

	/** The mark in that commit, and in the last one that was sent; null if unknown. */
	private @Nullable CrashMark storedMark;

	private @Nullable CrashMark sentMark;

	/** Offset after the ledger's records when these commits were made. */
	private long storedNext = -1;

	private long sentNext = -1;

	/** Number of records that may still enter the ledger. */
	private long allowed = Long.MAX_VALUE;

	/** Whether to commit even if nothing has changed. */
	private boolean isRenewalDue;

	/** Fingerprints of commits without a response; the broker may hold any of them. */
	private final Set<Long> unanswered = new HashSet<>();

	/** Number of the topic's life, which grows each time it is recreated. */
	private int life;

	/**
	 * Sightings of the topic when the client jumped back to offset 0 by itself, or -1.
	 */
	private int startedAt = -1;

	/** Time since which the watermark has not moved although there is work. */
	private @Nullable Instant standsSince;

	private long standsAt;

	/**
	 * Begins to read a partition.
	 * @param committed commit that the broker is known to hold, or {@code null} to commit
	 * again
	 */
	OwnedPartition(Assignment assignment, @Nullable OffsetAndMetadata committed, int life, IntakeCounts counts) {
		this.assignment = assignment;
		this.committed = committed;
		this.life = life;
		this.counts = counts;
	}

	Assignment assignment() {
		return this.assignment;
	}

	TopicPartition id() {
		return this.assignment.partition();
	}

	/**
	 * Whether its records count towards the limits and priorities of the queue's buffer.
	 */
	boolean isBuffered() {
		return this.assignment.stage().buffer() == Stage.Buffer.COMMON;
	}

	PartitionLedger<Delivery> ledger() {
		return this.assignment.ledger();
	}

	void add(List<ConsumerRecord<byte[], byte[]>> records, TimeSource time) {
		if (ledger().next() < 0 && !records.isEmpty()) {
			// Commits the position, even if the records must wait for a long time.
			ledger().follow(records.get(0).offset());
		}
		this.pending.add(records, time);
	}

	/** Next record that has no place in the ledger yet, or null. */
	@Nullable ConsumerRecord<byte[], byte[]> nextPending() {
		return this.pending.next();
	}

	/** Time until the next record of a delayed topic may run, or 0. */
	long nanosUntilDue(TimeSource time) {
		return this.pending.nanosUntilDue(this.assignment.stage().delay(), time);
	}

	PendingRecords pending() {
		return this.pending;
	}

	/** Whether the next record has to wait for memory. */
	boolean isOverBytes() {
		ConsumerRecord<byte[], byte[]> next = this.pending.next();
		return this.assignment.isOverBytes() || (next != null && this.assignment.isOverReserve(next));
	}

	/** The consumer was set back to a pending record, and polls it again. */
	void setBack(ConsumerRecord<byte[], byte[]> record) {
		this.pending.dropFrom(record);
		this.reached = record.offset();
	}

	/** Lowest offset of the next poll, unless the log went back. */
	long next() {
		ConsumerRecord<byte[], byte[]> last = this.pending.last();
		return (last != null) ? last.offset() + 1 : ledger().next();
	}

	/** Expected position of the next poll, or -1 if unknown. */
	long expected() {
		return Math.max(next(), this.reached);
	}

	/**
	 * Releases all unsettled records.
	 * @param below an offset
	 * @return the released records below this offset, in order
	 */
	List<ConsumerRecord<byte[], byte[]>> letGo(long below) {
		List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
		ledger().forEachOutstanding((delivery) -> {
			ConsumerRecord<byte[], byte[]> record = delivery.record();
			delivery.letGo();
			if (record != null && delivery.state() == DeliveryState.LET_GO) {
				records.add(record);
			}
		});
		records.addAll(this.pending.all());
		records.removeIf((record) -> record.offset() >= below);
		return records;
	}

	void reached(long position) {
		this.reached = position;
		this.pending.reached(position);
	}

	boolean hasPending() {
		return !this.pending.isEmpty();
	}

	/** Whether the content of an unsettled record is only in the log. */
	boolean hasDropped() {
		AtomicBoolean found = new AtomicBoolean();
		ledger().forEachOutstanding((delivery) -> found.compareAndSet(false, delivery.isDropped()));
		return found.get();
	}

	/** Whether nothing changes before the next poll. */
	boolean isIdle() {
		return !this.paused && this.pending.isEmpty() && ledger().tracked() == 0;
	}

	boolean isPaused() {
		return this.paused;
	}

	void setPaused(boolean paused) {
		this.paused = paused;
	}

	/**
	 * Advances the watermark over settled records and offsets without records.
	 */
	void advance() {
		ledger().advance();
		if (this.pending.isEmpty()) {
			ledger().follow(this.reached);
		}
	}

	/**
	 * Moves pending records to the ledger.
	 * @param most maximum number of records
	 * @param lanes determines the lane of a record
	 * @param time clock
	 * @return the records to dispatch, without those that wait, move or are settled
	 */
	List<Delivery> admit(int most, LaneSorter lanes, TimeSource time) {
		long nowNanos = time.nanoTime();
		PartitionLedger<Delivery> ledger = ledger();
		int redelivered = 0;
		int otherZone = 0;
		List<Delivery> admitted = new ArrayList<>(Math.min(most, this.pending.size()));
		while (admitted.size() < Math.min(most, this.allowed) && !this.pending.isEmpty() && !this.assignment.isFull()
				&& !isOverBytes() && nanosUntilDue(time) == 0) {
			ConsumerRecord<byte[], byte[]> record = this.pending.first();
			if (this.assignment.isSettledBefore(record)) {
				ledger.appendSettled(record.offset());
			}
			else {
				RecordContext context = lanes.contextOf(record, this.assignment.stage());
				Delivery delivery = this.assignment.admit(record, context, nowNanos);
				if (lanes.admits(delivery)) {
					admitted.add(delivery);
				}
				if (delivery.state() != DeliveryState.SETTLED) {
					redelivered += this.assignment.isBegunBefore(record.offset()) ? 1 : 0;
					otherZone += context.remote() ? 1 : 0;
				}
			}
			this.pending.removeFirst();
		}
		this.allowed -= admitted.size();
		this.counts.admitted(redelivered, otherZone);
		// Skips restored records, so that the first unsettled record is the head and its
		// settlement is signalled.
		ledger.advance();
		return admitted;
	}

	/** The offset to commit, or null if the broker is known to hold it. */
	@Nullable OffsetAndMetadata change() {
		OffsetAndMetadata current = this.assignment.commit();
		OffsetAndMetadata before = this.committed;
		boolean isKnown = current != null && before != null && this.unanswered.isEmpty()
				&& before.offset() == current.offset() && before.metadata().equals(current.metadata());
		if (isKnown) {
			this.storedMark = this.assignment.suspects().mark();
			this.storedNext = ledger().next();
		}
		return (isKnown && !this.isRenewalDue) ? null : current;
	}

	void renew() {
		this.isRenewalDue = true;
	}

	boolean isStored(CrashMark mark) {
		return mark.equals(this.storedMark);
	}

	boolean hasOldMark() {
		return this.storedMark != null && !isStored(this.assignment.suspects().mark());
	}

	/** Whether records have entered the ledger since the last acknowledged commit. */
	boolean isAheadOfCommit() {
		return ledger().next() > this.storedNext;
	}

	void allow(long records) {
		this.allowed = records;
	}

	/** Whether the search for a deadly record keeps its records out of the ledger. */
	boolean isHeldBack() {
		return this.allowed <= 0;
	}

	void sent(OffsetAndMetadata commit) {
		this.unanswered.add(fingerprintOf(commit));
		this.sentMark = this.assignment.suspects().mark();
		this.sentNext = ledger().next();
		this.storedMark = isStored(this.sentMark) ? this.sentMark : null;
	}

	void acknowledged(OffsetAndMetadata commit) {
		this.committed = commit;
		this.storedMark = this.sentMark;
		this.storedNext = this.sentNext;
		this.isRenewalDue = false;
		this.unanswered.clear();
	}

	/** Last offset that the broker acknowledged, or -1. */
	long committedOffset() {
		return (this.committed != null) ? this.committed.offset() : -1;
	}

	/** Length of the acknowledged commit metadata, in characters. */
	int metadataLength() {
		return (this.committed != null) ? this.committed.metadata().length() : 0;
	}

	/** Fingerprints of all commits that the broker may hold. */
	Set<Long> commits() {
		Set<Long> commits = new HashSet<>(this.unanswered);
		if (this.committed != null) {
			commits.add(fingerprintOf(this.committed));
		}
		return commits;
	}

	static long fingerprintOf(OffsetAndMetadata commit) {
		return commit.offset() ^ ((long) commit.hashCode() << Integer.SIZE);
	}

	int life() {
		return this.life;
	}

	/** The partition has already been read from the start of the topic's current life. */
	void belongsTo(int current) {
		this.life = current;
	}

	void startedOver(int sightings) {
		this.startedAt = sightings;
	}

	int startedAt() {
		return this.startedAt;
	}

	/**
	 * Time since which the watermark has not moved.
	 * @param isBehind whether there are records to process
	 */
	Instant standsSince(boolean isBehind, Instant now) {
		long watermark = ledger().watermark();
		Instant since = this.standsSince;
		if (since == null || this.standsAt != watermark || !isBehind) {
			since = now;
			this.standsSince = since;
			this.standsAt = watermark;
		}
		return since;
	}

}
