package io.queuestarter.internal.engine.consumer.intake;

import java.util.Collection;
import java.util.HashSet;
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

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.delivery.range.RangeSplit;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.PartitionLedger;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.internal.engine.room.BacklogStrategies;

/**
 * The partitions that one consumer owns. It creates their ledgers and byte budgets,
 * receives their polled records, and restarts a partition whose log went back.
 * <p>
 * A partition consists of <em>ranges</em>, spans of offsets with their own watermark. It
 * has several only if {@code fresh-first} has left a gap. One {@link FetchFlowControl}
 * dispatches the records that the container has polled, and another those of the gaps.
 * Records that exceed the limits stay <em>pending</em> there. <em>Consumer thread
 * only.</em>
 */
public final class Intake {

	private final IntakeLimits limits;

	private final Function<String, TopicRole> roles;

	private Function<String, CopyMark> copyMarks = (topic) -> CopyMark.NONE;

	private Function<TopicPartition, @Nullable List<PauseMark>> pauseMarks = (partition) -> List.of();

	private BacklogStrategies strategies = new BacklogStrategies(Deferring.UNSUPPORTED);

	private final LaneSorter lanes;

	/**
	 * Bytes of records from side topics; half the limit of the queue, in addition to it.
	 */
	private final ByteBudget sideBytes;

	/**
	 * Bytes of records from schedule topics; also half the limit of the queue, in
	 * addition to it.
	 */
	private final ByteBudget scheduledBytes;

	private final IntakeCounts counts;

	private final Runnable capacityListener;

	/** Encodes the commit metadata. */
	private final AckedSetCodec codec = new AckedSetCodec();

	private final Map<TopicPartition, OwnedPartition> partitions = new LinkedHashMap<>();

	/** The partitions that have several ranges. */
	private final Set<OwnedPartition> splitPartitions = new LinkedHashSet<>();

	private final Set<TopicPartition> awaitingSeek = new HashSet<>();

	private final FetchFlowControl flowControl;

	/**
	 * Gaps have a buffer of their own, as large as that of the queue unless the heap is
	 * small.
	 */
	private final FetchFlowControl gapFlowControl;

	/**
	 * Creates the intake of one consumer.
	 * @param common bytes held by all consumers of the queue
	 * @param counts counters shared by all consumers of the queue
	 * @param capacityListener called by any thread when a paused partition may be able to
	 * take records again; must be quick
	 */
	public Intake(IntakeLimits limits, Function<String, TopicRole> roles, LaneSorter lanes, ByteBudget common,
			IntakeCounts counts, TimeSource time, Runnable capacityListener) {
		this.limits = limits;

		this.roles = roles;
		this.lanes = lanes;
		this.flowControl = new FetchFlowControl(limits, lanes, () -> lanes.minOverLanes(Dispatcher::buffered), common,
				time);
		this.gapFlowControl = new FetchFlowControl(limits.within(new HeapShare(limits.share()::gaps)), lanes,
				() -> lanes.minOverLanes(Dispatcher::backlog),
				new ByteBudget(limits.bytes(), limits.share()::gaps, capacityListener), time);
		this.sideBytes = new ByteBudget(limits.bytes() / 2, limits.share()::copies, capacityListener);
		this.scheduledBytes = new ByteBudget(limits.bytes() / 2, limits.share()::copies, capacityListener);
		this.counts = counts;

		this.capacityListener = capacityListener;
	}

	/**
	 * Sets who knows the marks for the commits of a partition.
	 * @param copies is asked with the topic
	 * @param pauses returns {@code null} while the pauses are unknown
	 */
	public void markWith(Function<String, CopyMark> copies,
			Function<TopicPartition, @Nullable List<PauseMark>> pauses) {
		this.copyMarks = copies;
		this.pauseMarks = pauses;
	}

	/** Sets who chooses the strategies. Call it before the first partition begins. */
	public void setStrategies(BacklogStrategies strategies) {
		this.strategies = strategies;
	}

	public BacklogStrategies strategies() {
		return this.strategies;
	}

	/**
	 * Starts reading a partition, for the first time or from another position.
	 * @param committed commit that the broker is known to hold, or {@code null} to commit
	 * again
	 * @param incarnation how often the topic was recreated
	 */
	public OwnedPartition begin(TopicPartition partition, Progress stored, @Nullable OffsetAndMetadata committed,
			int incarnation) {
		Progress progress = this.strategies.restore(partition, this.roles.apply(partition.topic()), stored);
		PartitionRanges ranges = new PartitionRanges(this.codec, progress.mark());
		ranges.commit().markWith(() -> this.copyMarks.apply(partition.topic()), () -> this.pauseMarks.apply(partition));
		openRanges(partition, progress, ranges);
		ranges.setBacklogs(this.strategies.open(ranges.last(), progress));
		OwnedPartition owned = new OwnedPartition(ranges.last(), committed, incarnation, this.counts);
		this.partitions.put(partition, owned);
		this.flowControl.put(owned.reader());
		// With a gap or a backlog in the log, the main consumer starts at the new
		// records, not at the commit.
		if (progress.watermark() != ranges.last().ledger().watermark()) {
			requireSeek(owned);
		}
		if (ranges.isSplit()) {
			this.splitPartitions.add(owned);
		}
		return owned;
	}

	/**
	 * Creates a range for each part of the progress. Each range adds itself to {@code
	 * ranges}.
	 */
	private void openRanges(TopicPartition partition, Progress progress, PartitionRanges ranges) {
		TopicRole role = this.roles.apply(partition.topic()).forPartition(partition.partition());
		ByteBudget budget = switch (role.buffer()) {
			case COMMON -> this.flowControl.bytes();
			case ASIDE -> this.sideBytes;
			case NOT_DUE -> this.scheduledBytes;
		};
		for (Progress.Part part : progress.parts()) {
			new PartitionRange(partition, role, part, this.limits.capacity(), ranges,
					this.lanes.open(this.limits.partitionRecords() / 2, role, part.isGap()),
					part.isGap() ? this.gapFlowControl.bytes() : budget,
					new ByteBudget(this.limits.partitionBytes(), this.limits.share()::partition, this.capacityListener),
					this.capacityListener);
		}
	}

	/**
	 * Continues a partition at a later offset, and leaves a gap. The consumer must seek
	 * before its next poll.
	 */
	public void jump(OwnedPartition partition, RangeSplit rangeSplit, long offset) {
		PartitionRanges ranges = partition.ranges();
		boolean isPaused = ranges.last().queues().isPaused();
		openRanges(partition.id(), rangeSplit.apply(offset), ranges);
		ranges.all().forEach((range) -> range.queues().pause(isPaused));
		partition.setReader(new RangeReader(ranges.last(), this.counts));
		requireSeek(partition);
		this.flowControl.put(partition.reader());
		this.splitPartitions.add(partition);
		ranges.advance();
	}

	/** Chooses the gap that is read. */
	public void readGap(OwnedPartition partition, @Nullable PartitionRange gap) {
		RangeReader reader = (gap != null) ? new RangeReader(gap, this.counts) : null;
		partition.setGapReader(reader);
		if (reader != null) {
			this.gapFlowControl.put(reader);
		}
		else {
			this.gapFlowControl.remove(partition.id());
		}
	}

	/**
	 * Stops reading a partition. Drops its buffered and pending records, but not those in
	 * flight.
	 * @return its state, or {@code null} if it is not read
	 */
	public @Nullable OwnedPartition close(TopicPartition partition) {
		OwnedPartition owned = this.partitions.remove(partition);
		if (owned != null) {
			this.splitPartitions.remove(owned);
			this.awaitingSeek.remove(partition);
			this.strategies.close(partition);
			this.flowControl.remove(partition);
			this.gapFlowControl.remove(partition);
			owned.ranges().all().forEach(PartitionRange::close);
		}
		return owned;
	}

	/**
	 * Adds the records of a poll.
	 * @throws IllegalStateException if a partition is not assigned; no record is added
	 * then
	 */
	public void accept(ConsumerRecords<byte[], byte[]> records) {
		for (TopicPartition partition : records.partitions()) {
			if (!this.partitions.containsKey(partition)) {
				throw new IllegalStateException("Records of '" + partition + "' which is not assigned");
			}
		}
		for (TopicPartition partition : records.partitions()) {
			OwnedPartition owned = requirePartition(partition);
			List<ConsumerRecord<byte[], byte[]>> polled = records.records(partition);
			if (polled.get(0).offset() < owned.reader().next()) {
				owned = goBack(owned, polled.get(0).offset());
			}
			this.flowControl.add(owned.reader(), polled);
		}
	}

	/**
	 * Handles a position that moved back, after an offset reset, a truncated log or a
	 * recreated topic. Records below the offset are not polled again: settled records
	 * stay settled, and the others run again from memory.
	 */
	private OwnedPartition goBack(OwnedPartition old, long offset) {
		close(old.id());
		List<ConsumerRecord<byte[], byte[]>> below = old.releaseUnsettled(offset);
		OwnedPartition owned = beginBelow(old, offset);
		this.flowControl.add(owned.reader(), below);
		return owned;
	}

	/**
	 * Handles a position that moved back if not all unsettled records are in memory,
	 * because their content was dropped, their backlog is in the log, or they are in a
	 * gap. The partition is polled again from its watermark.
	 */
	public void rewind(OwnedPartition old, long offset) {
		close(old.id());
		old.releaseUnsettled(offset);
		requireSeek(beginBelow(old, offset));
	}

	/**
	 * Starts the partition again, with its pause and with only the progress below the
	 * offset.
	 */
	private OwnedPartition beginBelow(OwnedPartition old, long offset) {
		old.ranges().advance();
		// Only reading a restored offset shows whether an earlier truncation has replaced
		// its record, and the restart forgets the leader epoch that tells.
		PartitionLedger<?> ledger = old.ranges().last().ledger();
		long end = (ledger.restoredRangesAhead() > 0) ? Math.min(offset, ledger.next()) : offset;
		OwnedPartition owned = begin(old.id(), old.ranges().progress().below(end), null, old.incarnation());
		boolean isPaused = old.ranges().last().queues().isPaused();
		owned.ranges().all().forEach((range) -> range.queues().pause(isPaused));
		return owned;
	}

	/**
	 * Advances the watermarks, dispatches pending records within the limits, and decides
	 * which partitions are paused.
	 * @param isHeld whether all polled records stay pending
	 * @param minRank lowest priority whose records may be dispatched
	 */
	public void proceed(boolean isHeld, int minRank) {
		this.flowControl.setAdmission(isHeld, minRank);
		this.gapFlowControl.setAdmission(isHeld, minRank);
		this.splitPartitions.forEach((partition) -> partition.ranges().advance());
		this.flowControl.proceed();
		if (!this.splitPartitions.isEmpty()) {
			this.gapFlowControl.proceed();
			this.splitPartitions
				.removeIf((partition) -> !partition.ranges().isSplit() && partition.gapReader() == null);
		}
	}

	/** Whether records that were read again may be dispatched now. */
	public boolean admitsAgain(OwnedPartition partition) {
		return !this.flowControl.isHeld() && !partition.reader().isHeldByCrashSearch();
	}

	/**
	 * Dispatches a record of a backlog, which was read again.
	 * @param take adds the record to its backlog
	 */
	public void admitAgain(OwnedPartition partition, ConsumerRecord<byte[], byte[]> record,
			Function<RecordContext, Delivery> take) {
		RangeReader reader = partition.reader();
		Delivery delivery = take.apply(this.lanes.contextOf(record, partition.role()));
		this.lanes.submit(reader.range(), reader.admitAgain(delivery, this.lanes));
	}

	/** The lane and zone of a record that was read again. */
	public RecordContext contextOf(ConsumerRecord<?, ?> record, TopicRole role) {
		return this.lanes.contextOf(record, role);
	}

	/** The memory for the records that this consumer reads again. */
	public long bytesToReadAgain() {
		return this.flowControl.bytes().limit() / 4 / this.limits.share().consumers();
	}

	/** Partitions that must not be fetched before a seek. */
	public Set<TopicPartition> awaitingSeek() {
		return this.awaitingSeek;
	}

	/** The consumer must seek before its next poll of the partition. */
	public void requireSeek(OwnedPartition partition) {
		partition.reader().requireSeek();
		this.awaitingSeek.add(partition.id());
	}

	public FetchFlowControl flowControl() {
		return this.flowControl;
	}

	public FetchFlowControl gapFlowControl() {
		return this.gapFlowControl;
	}

	/** Partitions with several ranges. */
	public Collection<OwnedPartition> splitPartitions() {
		return this.splitPartitions;
	}

	/** A live view of the partitions that this consumer reads. */
	public Collection<OwnedPartition> partitions() {
		return this.partitions.values();
	}

	/** A live view of the ranges of all partitions. */
	public Iterable<PartitionRange> ranges() {
		return () -> this.partitions.values().stream().flatMap((owned) -> owned.ranges().all().stream()).iterator();
	}

	public OwnedPartition requirePartition(TopicPartition partition) {
		return Objects.requireNonNull(this.partitions.get(partition));
	}

	public @Nullable OwnedPartition partition(TopicPartition partition) {
		return this.partitions.get(partition);
	}

	public IntakeCounts counts() {
		return this.counts;
	}

	/** Sets the maximum length of the commit metadata, which the windows follow. */
	public void limitCommits(int length) {
		this.codec.limitTo(length);
	}

}
