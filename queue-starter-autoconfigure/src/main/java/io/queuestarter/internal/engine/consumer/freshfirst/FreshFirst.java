package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.RangeSplit;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.reread.Rereader;

/**
 * Implements {@code fresh-first}, so that new records do not wait behind a backlog. If
 * the next record of a partition is too old, the partition <em>jumps</em> to the end of
 * its log. For example, a partition at offset 100 whose last record is 9,000 continues at
 * 9,000. The offsets 100 to 8,999 become a gap, which is {@linkplain Gaps read} beside
 * the new records. Both parts are <em>ranges</em>, each with its own ledger.
 * <p>
 * While the setting is off, or retention threatens a gap, the oldest records go first.
 * <em>Consumer thread only.</em>
 */
public final class FreshFirst {

	private static final Logger LOGGER = LoggerFactory.getLogger(FreshFirst.class);

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Time without requests for end offsets after such a request has timed out. */
	private static final Duration ASK_AGAIN = Duration.ofSeconds(15);

	/**
	 * Maximum number of ranges of a partition. That includes ranges that are read
	 * completely, and only wait for their last records.
	 */
	private static final int MAX_RANGES = 16;

	private final ConsumerHost queue;

	private final Intake intake;

	private final Rereader rereader;

	private final Gaps gaps;

	private final Positions positions;

	private final TimeSource time;

	private final Map<OwnedPartition, BacklogTracker> trackers = new LinkedHashMap<>();

	/** Partitions whose next record was too old at the last regular check. */
	private Set<OwnedPartition> late = Set.of();

	private long checkedNanos;

	private long askFromNanos;

	public FreshFirst(ConsumerHost queue, Intake intake, Rereader rereader, Gaps gaps, Positions positions,
			TimeSource time) {
		this.queue = queue;
		this.intake = intake;
		this.rereader = rereader;
		this.gaps = gaps;
		this.positions = positions;
		this.time = time;
		this.askFromNanos = time.nanoTime();
	}

	/**
	 * Checks the partitions if a check is due. Returns whether one has jumped.
	 * @param paused partitions that the container has paused
	 */
	public boolean jumpIfDue(Set<TopicPartition> paused) {
		Duration maxAge = this.queue.freshFirst();
		boolean isIdle = maxAge == null && this.trackers.isEmpty() && this.intake.splitPartitions().isEmpty();
		long nowNanos = this.time.nanoTime();
		boolean isDue = nowNanos - this.checkedNanos >= INTERVAL_NANOS;
		// The first records after an assignment wait for the commit of a crash mark.
		// Check early in that time, so that the partition can jump before old records
		// start.
		if (isIdle || !this.queue.arePausesKnown()
				|| !(isDue || this.intake.flowControl().busy().stream().anyMatch(RangeReader::isHeldByCrashSearch))) {
			return false;
		}
		this.checkedNanos = isDue ? nowNanos : this.checkedNanos;
		Instant now = this.time.now();
		updateTrackers(maxAge != null, now, nowNanos);
		Set<OwnedPartition> before = this.late;
		Set<OwnedPartition> current = new LinkedHashSet<>();
		Map<TopicPartition, RangeSplit> splits = new LinkedHashMap<>();
		this.trackers.forEach((partition, tracker) -> {
			boolean isFreshFirst = maxAge != null && !tracker.isThreatened();
			setOrder(partition, isFreshFirst);
			Instant since = tracker.newSince();
			if (maxAge != null && isFreshFirst && since != null && since.plus(maxAge).isBefore(now)
					&& tracker.isCooldownOver(maxAge, now) && mayJump(partition, paused)) {
				current.add(partition);
				// A short backlog must be too old at two regular checks in a row.
				if ((isDue && before.contains(partition)) || hasLongBacklog(partition.reader())) {
					prepareSplit(partition, tracker, splits);
				}
			}
		});
		this.late = isDue ? current : before;
		return !splits.isEmpty() && jump(splits);
	}

	/**
	 * Updates which partitions have a tracker, and samples the backlog of each. After the
	 * setting was turned off, a partition keeps its tracker until its gaps are finished
	 * and {@link #setOrder} has restored the usual order.
	 */
	private void updateTrackers(boolean isOn, Instant now, long nowNanos) {
		this.trackers.keySet()
			.removeIf((partition) -> this.intake.partition(partition.id()) != partition
					|| !(isOn || partition.ranges().isFreshFirst() || partition.ranges().isSplit()
							|| partition.reader().isHeld()));

		for (OwnedPartition partition : isOn ? this.intake.partitions() : this.intake.splitPartitions()) {
			if (this.queue.mayHaveGaps(partition.id().topic())) {
				this.trackers.computeIfAbsent(partition, BacklogTracker::new);
			}
		}
		this.trackers.forEach((partition, tracker) -> tracker.sample(isOn ? this.queue.logBounds(partition.id()) : null,
				now, nowNanos));
	}

	/**
	 * Sets whether the new records or the gaps of a partition go first. If the gaps do,
	 * no new record enters the ledger until all gaps are read.
	 */
	private void setOrder(OwnedPartition partition, boolean isFreshFirst) {
		partition.ranges().freshFirst(isFreshFirst, false);
		partition.reader().hold(!isFreshFirst && !partition.ranges().gaps().isEmpty());
		partition.ranges()
			.all()
			.stream()
			.filter(PartitionRange::isGap)
			.forEach((gap) -> gap.queues().yieldToOthers(isFreshFirst));
	}

	/**
	 * Whether the state of a partition allows a jump. It must have a range to spare, no
	 * outstanding seek, and no records that a crash search holds back. A paused partition
	 * does not jump either, because its new records would only grow old, too.
	 */
	private boolean mayJump(OwnedPartition partition, Set<TopicPartition> paused) {
		PartitionRanges ranges = partition.ranges();
		return ranges.all().size() < MAX_RANGES && partition.reader().isPositioned() && !ranges.suspects().exist()
				&& !ranges.last().queues().isPaused() && !paused.contains(partition.id()) && !this.queue.isHalted();
	}

	/**
	 * Whether more records wait than there are slots, so that the partition jumps at
	 * once. Fewer records may all start together, so they get time until the next check.
	 */
	private boolean hasLongBacklog(RangeReader rangeReader) {
		return rangeReader.pending().size() + this.positions.lag(rangeReader.id()) > this.queue.slots();
	}

	/**
	 * Adds the partition to {@code splits} if a jump is possible and useful. It is useful
	 * if a record has started since the last jump, and if more is waiting than just the
	 * last record of the ledger.
	 */
	private void prepareSplit(OwnedPartition partition, BacklogTracker tracker,
			Map<TopicPartition, RangeSplit> splits) {
		RangeReader rangeReader = partition.reader();
		RangeSplit split = new RangeSplit(rangeReader.range());
		if (!split.fits()) {
			// The commit metadata cannot describe the split before the waiting records
			// have run. So admit no further records meanwhile.
			rangeReader.hold(rangeReader.range().queues().hasUnpausedRecords());
			partition.ranges().freshFirst(true, rangeReader.isHeld());
		}
		else if (tracker.hasMovedOn(split)
				&& (rangeReader.nextPending() != null || split.gapStart() < rangeReader.ledger().next() - 1)) {
			splits.put(partition.id(), split);
		}
	}

	/**
	 * Moves partitions to the last record of their logs, and returns whether any has
	 * jumped. That record counts as new, because only a settled offset can mark the end
	 * of a gap in the commit metadata.
	 */
	private boolean jump(Map<TopicPartition, RangeSplit> splits) {
		boolean hasJumped = false;
		for (Map.Entry<TopicPartition, Long> end : endOffsets(splits.keySet()).entrySet()) {
			OwnedPartition partition = this.intake.requirePartition(end.getKey());
			RangeSplit split = Objects.requireNonNull(splits.get(end.getKey()));
			long offset = end.getValue() - 1;
			// Do not jump if the log was truncated, because the next poll must notice
			// that.
			long position = this.positions.of(partition.id());
			long expected = partition.reader().expectedPosition();
			if (offset > split.gapStart() && end.getValue() >= expected && (position < 0 || position >= expected)) {
				LOGGER.info(
						"Queue '{}' is behind in '{}': it continues at offset {}, and catches up from {} at the same time",
						this.queue.id(), partition.id(), offset, split.gapStart());
				this.intake.jump(partition, split, offset);
				Objects.requireNonNull(this.trackers.get(partition)).jumped(offset, this.time.now());
				setOrder(partition, true);
				hasJumped = true;
			}
		}
		return hasJumped;
	}

	/** Partitions without an answer are left out. */
	private Map<TopicPartition, Long> endOffsets(Set<TopicPartition> partitions) {
		try {
			return (this.time.nanoTime() - this.askFromNanos >= 0) ? this.rereader.endOffsets(this.gaps, partitions)
					: Map.of();
		}
		catch (TimeoutException ex) {
			LOGGER.warn("Queue '{}' could not read the ends of {}, so new records still wait; next attempt in {} s: {}",
					this.queue.id(), partitions, ASK_AGAIN.toSeconds(), ex.toString());
			this.askFromNanos = this.time.nanoTime() + ASK_AGAIN.toNanos();
			return Map.of();
		}
	}

	/**
	 * Maximum duration of the next poll. It is short while partitions with gaps may be
	 * assigned, because these return no record before a seek, which follows only after
	 * the poll.
	 */
	public long nanosUntilCheck() {
		boolean mayGetGaps = this.queue.freshFirst() != null || !this.queue.arePausesKnown();
		return mayGetGaps ? 2 * INTERVAL_NANOS : Long.MAX_VALUE;
	}

	/**
	 * Describes a partition for operators.
	 * @param waitsSince timestamp of its oldest waiting record
	 */
	public Backlog view(OwnedPartition partition, @Nullable Instant waitsSince) {
		BacklogTracker tracker = this.trackers.get(partition);
		if (tracker == null && !partition.ranges().isSplit()) {
			return new Backlog(0, OffsetRanges.EMPTY, Backlog.Pace.NONE,
					BacklogTracker.withParked(partition, waitsSince), null);
		}
		return ((tracker != null) ? tracker : new BacklogTracker(partition)).view();
	}

}
