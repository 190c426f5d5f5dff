package io.queuestarter.internal.engine.consumer.intake;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OwnerMark;

/**
 * The state of a partition that this consumer owns: its ledgers, the readers that hold
 * its polled records, and the commits that the broker may hold. From these it derives
 * whether a commit is needed. It also tracks which {@link CrashMark} is committed,
 * because the search for a crashing record waits for its mark before it runs records.
 * <p>
 * A restart from another position creates a new object, so that late results cannot
 * change the new state. <em>Consumer thread only.</em>
 */
public final class OwnedPartition {

	private final PartitionRanges ranges;

	/**
	 * Receives the records that the main consumer polls, which are the newest of the
	 * partition.
	 */
	private RangeReader reader;

	/** Receives the records of the gap that is being read, or null. */
	private @Nullable RangeReader gapReader;

	/** Last commit that the broker acknowledged. */
	private @Nullable OffsetAndMetadata committed;

	/** The crash mark that the broker holds, or null if that is unknown. */
	private @Nullable OwnerMark storedMark;

	/** The crash mark of the last commit that was sent. */
	private @Nullable OwnerMark sentMark;

	/** The value of {@link #intakeProgress()} at the last acknowledged commit. */
	private long storedIntakeProgress = -1;

	/** The value of {@link #intakeProgress()} at the last commit that was sent. */
	private long sentIntakeProgress = -1;

	/** Number of records that may enter each ledger, as last set. */
	private long allowed = Long.MAX_VALUE;

	/** Whether to commit even if nothing has changed. */
	private boolean isRenewalDue;

	/** Fingerprints of commits without a response; the broker may hold any of them. */
	private final Set<Long> unanswered = new HashSet<>();

	/** How often the topic had been recreated when its records were read. */
	private int incarnation;

	/**
	 * How often the topic's id had been seen when Kafka's client jumped back to offset 0
	 * by itself, or -1. It shows whether the jump came after the topic was recreated.
	 */
	private int sightingsAtRestart = -1;

	/** Time since which the watermark has not moved although there is work. */
	private @Nullable Instant unmovedSince;

	private long unmovedWatermark;

	/**
	 * Begins to read a partition.
	 * @param committed commit that the broker is known to hold, or {@code null} to commit
	 * again
	 */
	public OwnedPartition(PartitionRange last, @Nullable OffsetAndMetadata committed, int incarnation,
			IntakeCounts counts) {
		this.ranges = last.ranges();
		this.reader = new RangeReader(last, counts);
		this.committed = committed;
		this.incarnation = incarnation;
	}

	public PartitionRanges ranges() {
		return this.ranges;
	}

	public RangeReader reader() {
		return this.reader;
	}

	public @Nullable RangeReader gapReader() {
		return this.gapReader;
	}

	/** The reader of the gap, if there is one, and the reader of the newest records. */
	public List<RangeReader> readers() {
		return (this.gapReader != null) ? List.of(this.gapReader, this.reader) : List.of(this.reader);
	}

	void setReader(RangeReader next) {
		this.reader = next;
		next.allow(this.allowed);
	}

	void setGapReader(@Nullable RangeReader next) {
		this.gapReader = next;
		if (next != null) {
			next.allow(this.allowed);
		}
	}

	public TopicPartition id() {
		return this.reader.id();
	}

	public TopicRole role() {
		return this.reader.range().role();
	}

	/** A number that grows with each record that enters a ledger. */
	private long intakeProgress() {
		return this.ranges.sum((range) -> range.ledger().next() + range.backlogs().recordsTaken());
	}

	/**
	 * Releases all unsettled records. Returns the released and the pending records below
	 * an offset, in order.
	 */
	List<ConsumerRecord<byte[], byte[]>> releaseUnsettled(long below) {
		List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
		this.ranges.forEachOutstanding((delivery) -> {
			ConsumerRecord<byte[], byte[]> record = delivery.record();
			delivery.release();
			if (record != null && delivery.state() == DeliveryState.RELEASED) {
				records.add(record);
			}
		});
		records.addAll(this.reader.pending().all());
		records.removeIf((record) -> record.offset() >= below);
		return records;
	}

	/** Whether the content of an unsettled record may be only in the log. */
	public boolean hasDropped() {
		AtomicBoolean found = new AtomicBoolean(this.ranges.backlogs().needsLog());
		this.ranges.forEachOutstanding((delivery) -> found.compareAndSet(false, delivery.polled().isDropped()));
		return found.get();
	}

	/**
	 * The offset to commit, or null if the broker is known to hold it and no renewal is
	 * due. If the broker holds it, the current crash mark is noted as stored, because the
	 * crash search would otherwise wait for a commit that is never sent.
	 */
	public @Nullable OffsetAndMetadata offsetToCommit() {
		OffsetAndMetadata current = this.ranges.commit().current();
		OffsetAndMetadata before = this.committed;
		boolean isKnown = current != null && before != null && this.unanswered.isEmpty()
				&& before.offset() == current.offset() && before.metadata().equals(current.metadata());
		if (isKnown) {
			this.storedMark = this.ranges.suspects().mark();
			this.storedIntakeProgress = intakeProgress();
		}
		return (isKnown && !this.isRenewalDue) ? null : current;
	}

	public void renew() {
		this.isRenewalDue = true;
	}

	public boolean isStored(OwnerMark mark) {
		return mark.equals(this.storedMark);
	}

	/** Whether the crash mark has changed since the broker stored it. */
	public boolean hasOldMark() {
		return this.storedMark != null && !isStored(this.ranges.suspects().mark());
	}

	/** Whether records have entered the ledger since the last acknowledged commit. */
	public boolean isAheadOfCommit() {
		return intakeProgress() != this.storedIntakeProgress;
	}

	/** Limits the number of further records that may enter each ledger. */
	public void allow(long records) {
		this.allowed = records;
		readers().forEach((each) -> each.allow(records));
	}

	/**
	 * Notes a commit that was sent. If it changes the crash mark, the stored mark is
	 * unknown until the broker has answered.
	 */
	public void sent(OffsetAndMetadata commit) {
		this.unanswered.add(fingerprintOf(commit));
		this.sentMark = this.ranges.suspects().mark();
		this.sentIntakeProgress = intakeProgress();
		this.storedMark = isStored(this.sentMark) ? this.sentMark : null;
	}

	public void acknowledged(OffsetAndMetadata commit) {
		this.committed = commit;
		this.storedMark = this.sentMark;
		this.storedIntakeProgress = this.sentIntakeProgress;
		this.isRenewalDue = false;
		this.unanswered.clear();
	}

	/** Last offset that the broker acknowledged, or -1. */
	public long committedOffset() {
		return (this.committed != null) ? this.committed.offset() : -1;
	}

	/** Length of the acknowledged commit metadata, in characters. */
	public int metadataLength() {
		return (this.committed != null) ? this.committed.metadata().length() : 0;
	}

	/** Fingerprints of all commits that the broker may hold. */
	public Set<Long> commitFingerprints() {
		Set<Long> commits = new HashSet<>(this.unanswered);
		if (this.committed != null) {
			commits.add(fingerprintOf(this.committed));
		}
		return commits;
	}

	/**
	 * A hash that identifies a commit. The commit's own hash code will not do, because it
	 * is the same for leader epoch 0 and for no epoch.
	 */
	public static long fingerprintOf(OffsetAndMetadata commit) {
		return commit.offset() ^ ((long) Objects.hash(commit.offset(), commit.metadata(),
				commit.leaderEpoch().orElse(-1)) << Integer.SIZE);
	}

	public int incarnation() {
		return this.incarnation;
	}

	/**
	 * Notes that the partition is already being read from the beginning of the recreated
	 * topic.
	 */
	public void setIncarnation(int current) {
		this.incarnation = current;
	}

	public void startedOver(int sightings) {
		this.sightingsAtRestart = sightings;
	}

	public int sightingsAtRestart() {
		return this.sightingsAtRestart;
	}

	/**
	 * Time since which the watermark has not moved.
	 * @param isBehind whether there are records to process
	 */
	public Instant unmovedSince(boolean isBehind, Instant now) {
		long watermark = this.ranges.watermark();
		Instant since = this.unmovedSince;
		if (since == null || this.unmovedWatermark != watermark || !isBehind) {
			since = now;
			this.unmovedSince = since;
			this.unmovedWatermark = watermark;
		}
		return since;
	}

}
