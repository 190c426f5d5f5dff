package io.queuestarter.internal.engine.delivery.range;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.OwnerMark;

/**
 * All ranges of an assigned partition. A range is a span of offsets with its own
 * watermark and its own ledger, which tracks what is settled. Usually there is one range.
 * For {@code fresh-first}, a {@link RangeSplit} adds a gap and a new last range. This
 * class also holds the state that concerns the whole partition. <em>Consumer thread
 * only</em>, except where a method says otherwise.
 */
/*
 * Each range covers the offsets from its watermark to its end. An offset is settled if no
 * range has it unsettled. So ranges may overlap, and a finished range is simply removed.
 * For example, a gap has the watermark 100 and ends at 5000, and the last range has the
 * watermark 5020. The commit then has the offset 100, and lists 5000 to 5019 as settled.
 */
public final class PartitionRanges implements RecordHolder {

	private final PartitionCommit commit;

	private final Suspects suspects;

	private final UnacknowledgedOffsets unacknowledged = new UnacknowledgedOffsets();

	/** Volatile; the copies whose retry delay an operator has ended. */
	private volatile RetryCutOff retryCutOff = RetryCutOff.NONE;

	/** Volatile; the copies below this offset do not wait for the partition's delay. */
	private volatile long hurriedEnd;

	/** Volatile; in the order of their ends. */
	private volatile List<PartitionRange> all = List.of();

	/**
	 * Volatile; set before the first record; null unless handler calls continue on a
	 * former owner.
	 */
	private volatile @Nullable AwaitedCalls awaitedCalls;

	/**
	 * Volatile; set before the first record; null unless this is an ordered source
	 * partition.
	 */
	private volatile @Nullable AwaitedLetters awaitedLetters;

	/** Volatile; set before the first record. */
	private volatile long possiblyRunEnd;

	private final AtomicInteger provisionalSkips = new AtomicInteger();

	/** Volatile; set once. */
	private volatile boolean isRevoked;

	/** Volatile; written by the consumer thread. */
	private volatile boolean isCutOff;

	/** Volatile; set once by the consumer thread. */
	private volatile String topicId = "";

	/** Volatile; set before the first record. */
	private volatile BacklogStrategy backlogs = BacklogStrategy.NONE;

	private boolean isFreshFirst;

	private boolean awaitsSplit;

	/**
	 * Creates the state of a newly assigned partition, which has no range yet.
	 * @param mark the crash mark in the last commit, which shows whether the last owner
	 * may have crashed
	 */
	public PartitionRanges(AckedSetCodec codec, OwnerMark mark) {
		this.commit = new PartitionCommit(this, codec);
		this.suspects = new Suspects(mark);
	}

	void add(PartitionRange range) {
		this.all = Stream.concat(this.all.stream(), Stream.of(range)).toList();
	}

	/**
	 * The ranges. Thread-safe.
	 * @return a snapshot, the oldest first
	 */
	public List<PartitionRange> all() {
		return this.all;
	}

	/** The range that has no end, and so gets the new records. */
	public PartitionRange last() {
		List<PartitionRange> current = this.all;
		return current.getLast();
	}

	/** What happens to backlogs in this partition. Thread-safe. */
	public BacklogStrategy backlogs() {
		return this.backlogs;
	}

	public void setBacklogs(BacklogStrategy strategy) {
		this.backlogs = strategy;
	}

	/** The one commit that describes all ranges. */
	public PartitionCommit commit() {
		return this.commit;
	}

	/** Whether there are several ranges. */
	public boolean isSplit() {
		return this.all.size() > 1;
	}

	/** Records that may have crashed the last owner. Thread-safe. */
	public Suspects suspects() {
		return this.suspects;
	}

	/**
	 * Returns whether the holders of this partition let a record start. Thread-safe.
	 */
	@Override
	public boolean admitOrPark(StartRequest request) {
		return admits(this.awaitedLetters, request) && admits(this.awaitedCalls, request)
				&& admits(this.suspects, request);
	}

	private static boolean admits(@Nullable RecordHolder holder, StartRequest request) {
		return holder == null || holder.admitOrPark(request);
	}

	/** The handler calls that continue on former owners, or null. Thread-safe. */
	public @Nullable AwaitedCalls awaitedCalls() {
		return this.awaitedCalls;
	}

	public void setAwaitedCalls(@Nullable AwaitedCalls calls) {
		this.awaitedCalls = calls;
	}

	/** The wait for merged letters that go first, or null. Thread-safe. */
	public @Nullable AwaitedLetters awaitedLetters() {
		return this.awaitedLetters;
	}

	public void setAwaitedLetters(AwaitedLetters letters) {
		this.awaitedLetters = letters;
	}

	/**
	 * The end of the log at the assignment, if the last owner may have crashed; otherwise
	 * 0. That owner may have run any record before it. Thread-safe.
	 */
	public long possiblyRunEnd() {
		return this.possiblyRunEnd;
	}

	public void setPossiblyRunEnd(long end) {
		this.possiblyRunEnd = end;
	}

	/** Notes that a record was skipped, because another copy of it runs instead. */
	@SuppressWarnings("FutureReturnValueIgnored")
	public void skippedProvisionally(CompletionStage<?> otherCopyHasRun) {
		this.provisionalSkips.incrementAndGet();
		otherCopyHasRun.thenRun(this.provisionalSkips::decrementAndGet);
	}

	/** Whether a record was skipped for a copy that has not run yet. */
	public boolean hasProvisionalSkips() {
		return this.provisionalSkips.get() > 0;
	}

	/** Marks the partition as revoked. From now on, none of its records starts. */
	public void revoke() {
		this.isRevoked = true;
	}

	/** Whether the partition goes, or has gone, to another owner. Thread-safe. */
	public boolean isRevoked() {
		return this.isRevoked;
	}

	/** Whether its consumer has lost contact with the group. Thread-safe. */
	public boolean isCutOff() {
		return this.isCutOff;
	}

	public void setCutOff(boolean isCutOff) {
		this.isCutOff = isCutOff;
	}

	/** Advances the watermarks, and removes the ranges that are finished. */
	public void advance() {
		this.all.forEach((range) -> range.ledger().advance());
		this.backlogs.advance();
		if (this.all.stream().anyMatch(PartitionRanges::isFinished)) {
			this.all.stream().filter(PartitionRanges::isFinished).forEach(PartitionRange::close);
			this.all = this.all.stream().filter((range) -> !isFinished(range)).toList();
		}
	}

	private static boolean isFinished(PartitionRange range) {
		return range.ledger().watermark() >= range.end();
	}

	/** The range with the lowest watermark, which determines the committed offset. */
	public PartitionRange first() {
		return isSplit() ? Collections.min(this.all, Comparator.comparingLong((range) -> range.ledger().watermark()))
				: last();
	}

	/**
	 * Lowest unsettled offset.
	 * @return the offset as of the last advance, or -1 if unknown
	 */
	public long watermark() {
		return Math.min(first().ledger().watermark(), this.backlogs.from());
	}

	/**
	 * Whether a watermark has passed an offset, so that its record is certainly settled.
	 * Otherwise the record may or may not be settled. Of a backlog in the log, only the
	 * first record is known to be unsettled.
	 */
	public boolean isPassed(long offset) {
		return !this.backlogs.mayHold(offset)
				&& this.all.stream().noneMatch((range) -> range.ledger().watermark() <= offset && offset < range.end());
	}

	/** The gaps that are not read to their end yet, the oldest first. */
	public List<PartitionRange> gaps() {
		return this.all.stream().filter((range) -> range.isGap() && range.ledger().next() < range.end()).toList();
	}

	/**
	 * Offsets that are not read yet, although later ones are.
	 * @return the offsets of the gaps, without the settled ones
	 */
	public OffsetRanges unread() {
		return OffsetRanges.union(gaps().stream().map((gap) -> gap.ledger().unread(gap.end())).toList());
	}

	/** Adds up a value over all ranges. */
	public long sum(ToLongFunction<PartitionRange> number) {
		long sum = 0;
		for (PartitionRange range : this.all) {
			sum += number.applyAsLong(range);
		}
		return sum;
	}

	/** Visits the unsettled records of all ranges. Thread-safe. */
	public void forEachOutstanding(Consumer<Delivery> visitor) {
		this.all.forEach((range) -> range.ledger().forEachOutstanding(visitor));
		// Second, so that a record is not missed while it leaves the ledger.
		this.backlogs.forEachOutstanding(visitor);
	}

	/**
	 * Progress of the partition.
	 * @return the progress at the last advance
	 */
	public Progress progress() {
		return this.unacknowledged.excludeFrom(ledgerProgress());
	}

	/**
	 * The current progress of an ordered partition, in which each record counts as
	 * settled whose listener has returned without a failure.
	 */
	public Progress returned() {
		advance();
		OffsetRanges.Builder pending = new OffsetRanges.Builder();
		last().ledger().forEachOutstanding((delivery) -> {
			if (delivery.waits().awaitsResult()) {
				pending.add(delivery.offset(), delivery.offset());
			}
		});
		Progress progress = ledgerProgress();
		AckedSet above = progress.above();
		return new Progress(progress.watermark(),
				new AckedSet(OffsetRanges.union(List.of(above.settled(), pending.build())), above.startedEnd(),
						above.gapEnds(), above.deferred()),
				progress.leaderEpoch());
	}

	/** Settled records that must not be committed yet. Thread-safe. */
	public UnacknowledgedOffsets unacknowledged() {
		return this.unacknowledged;
	}

	/**
	 * Lets the copies below an offset enter the ledger without the delay of their
	 * schedule partition. They keep their due times. One thread at a time.
	 */
	public void hurryTo(long end) {
		this.hurriedEnd = Math.max(this.hurriedEnd, end);
	}

	/** Whether a copy enters the ledger without the delay of its schedule partition. */
	public boolean isHurried(ConsumerRecord<?, ?> copy) {
		return copy.offset() < this.hurriedEnd || hasEndedRetryDelays(copy);
	}

	/** Ends the retry delays of some copies. Thread-safe. */
	public void endRetryDelays(RetryCutOff cutOff) {
		this.retryCutOff = cutOff;
	}

	/**
	 * Whether an operator has ended the retry delays since a copy was written.
	 * Thread-safe.
	 */
	public boolean hasEndedRetryDelays(ConsumerRecord<?, ?> copy) {
		return this.retryCutOff.covers(copy.offset(), copy.timestamp());
	}

	/**
	 * The combined progress of all ledgers, in which unacknowledged records count as
	 * settled.
	 */
	Progress ledgerProgress() {
		if (!isSplit()) {
			return this.backlogs.addTo(last()::progress);
		}
		long reach = last().ledger().knownEnd();
		List<OffsetRanges> unsettled = this.all.stream()
			.map((range) -> range.ledger()
				.settledAboveWatermark()
				.missing(range.ledger().watermark(), Math.min(range.end(), reach)))
			.toList();
		List<Long> gapEnds = gaps().stream().map(PartitionRange::end).toList();
		// Unsettled records below this offset count as redelivered for the next owner.
		// Ranges after the first gap are left out, or the whole unread gap would count.
		long begun = this.all.stream()
			.filter((range) -> gapEnds.isEmpty() || range.ledger().watermark() < gapEnds.get(0))
			.mapToLong(PartitionRange::begun)
			.max()
			.orElse(0);
		return new Progress(watermark(),
				new AckedSet(OffsetRanges.union(unsettled).missing(watermark(), reach), begun, gapEnds), leaderEpoch(),
				this.suspects.mark());
	}

	/**
	 * The leader epoch to commit. While a gap has not been fetched yet, its older epoch
	 * is used, because a later epoch would hide a truncation from the next owner.
	 */
	int leaderEpoch() {
		if (!isSplit()) {
			return last().leaderEpoch();
		}
		return this.all.stream()
			.filter(PartitionRange::isUnconfirmed)
			.mapToInt(PartitionRange::leaderEpoch)
			.min()
			.orElseGet(() -> this.all.stream().mapToInt(PartitionRange::leaderEpoch).max().orElse(-1));
	}

	/**
	 * Notes the state of {@code fresh-first}.
	 * @param isOn whether new records go first
	 * @param isWaiting whether nothing is read, because waiting records keep a
	 * {@link RangeSplit} from fitting into the commit metadata
	 */
	public void freshFirst(boolean isOn, boolean isWaiting) {
		this.isFreshFirst = isOn;
		this.awaitsSplit = isWaiting;
	}

	/**
	 * Whether new records go first.
	 * @return {@code true} if they must not follow older ones to the side topic
	 */
	public boolean isFreshFirst() {
		return this.isFreshFirst;
	}

	/** Whether reading is suspended until a split fits into the commit metadata. */
	boolean awaitsSplit() {
		return this.awaitsSplit;
	}

	/**
	 * Short id of the topic from which the records were polled, or empty while it is
	 * unknown. Thread-safe.
	 */
	public String topicId() {
		return this.topicId;
	}

	/**
	 * Keeps the first known id, because a later one would be that of a recreated topic.
	 */
	public void noteTopicId(String identity) {
		if (this.topicId.isEmpty()) {
			this.topicId = Origin.shortId(identity);
		}
	}

}
