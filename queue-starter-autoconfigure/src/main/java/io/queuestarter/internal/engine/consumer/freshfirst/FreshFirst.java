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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.RangeSplit;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Implements {@code fresh-first}, so that new records do not wait behind a backlog. If
 * the next record of a partition is too old, the partition <em>jumps</em> to the end of
 * its log. For example, a partition at offset 100 whose last record is 9,000 continues at
 * 9,000. The offsets 100 to 8,999 become a gap, which the {@link GapReader} reads beside
 * the new records. Both parts are <em>ranges</em>, each with its own ledger.
 * <p>
 * While the setting is off, or retention threatens a gap, the oldest records go first.
 * <em>Consumer thread only.</em>
 */
public final class FreshFirst {

	private static final Logger LOGGER = LoggerFactory.getLogger(FreshFirst.class);

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/**
	 * Maximum number of ranges of a partition. That includes ranges that are read
	 * completely, and only wait for their last records.
	 */
	private static final int MOST_STRETCHES = 16;

	private final ConsumerHost queue;

	private final Intake intake;

	private final GapReader reader;

	private final Positions positions;

	private final TimeSource time;

	private final Map<OwnedPartition, BacklogTracker> watched = new LinkedHashMap<>();

	/** Partitions whose next record was too old at the last regular check. */
	private Set<OwnedPartition> late = Set.of();

	private long lookedNanos;

	public FreshFirst(ConsumerHost queue, Intake intake, GapReader reader, Positions positions, TimeSource time) {
		this.queue = queue;
		this.intake = intake;
		this.reader = reader;
		this.positions = positions;
		this.time = time;
	}

	/**
	 * Checks the partitions if a check is due. Returns whether one has jumped.
	 * @param paused partitions that the container has paused
	 */
	public boolean lookIfDue(Set<TopicPartition> paused) {
		Duration after = this.queue.freshFirst();
		boolean isIdle = after == null && this.watched.isEmpty() && this.intake.split().isEmpty();
		long nowNanos = this.time.nanoTime();
		boolean isDue = nowNanos - this.lookedNanos >= INTERVAL_NANOS;
		// The first records after an assignment wait for the commit of a crash mark.
		// Check early in that time, so that the partition can jump before old records
		// start.
		if (isIdle || !this.queue.arePausesKnown()
				|| !(isDue || this.intake.feed().busy().stream().anyMatch(RangeReader::isHeldBack))) {
			return false;
		}
		this.lookedNanos = isDue ? nowNanos : this.lookedNanos;
		Instant now = this.time.now();
		watch(after != null, now, nowNanos);
		Set<OwnedPartition> before = this.late;
		Set<OwnedPartition> current = new LinkedHashSet<>();
		Map<TopicPartition, RangeSplit> cuts = new LinkedHashMap<>();
		this.watched.forEach((partition, catchUp) -> {
			boolean isFreshFirst = after != null && !catchUp.isThreatened();
			order(partition, isFreshFirst);
			Instant since = catchUp.newSince();
			if (after != null && isFreshFirst && since != null && since.plus(after).isBefore(now)
					&& catchUp.hasRested(after, now) && mayJump(partition, paused)) {
				current.add(partition);
				if ((isDue && before.contains(partition)) || isLong(partition.reading())) {
					prepare(partition, catchUp, cuts);
				}
			}
		});
		this.late = isDue ? current : before;
		return !cuts.isEmpty() && jump(cuts);
	}

	/** Updates which partitions have a tracker, and samples the backlog of each. */
	private void watch(boolean isOn, Instant now, long nowNanos) {
		this.watched.keySet()
			.removeIf((partition) -> this.intake.partition(partition.id()) != partition
					|| !(isOn || partition.ranges().isFreshFirst() || partition.ranges().isSplit()
							|| partition.reading().isHeld()));

		for (OwnedPartition partition : isOn ? this.intake.partitions() : this.intake.split()) {
			if (this.queue.mayHaveGaps(partition.id().topic())) {
				this.watched.computeIfAbsent(partition, BacklogTracker::new);
			}
		}
		this.watched
			.forEach((partition, catchUp) -> catchUp.look(isOn ? this.queue.log(partition.id()) : null, now, nowNanos));
	}

	/** Sets whether the new records or the gaps of a partition go first. */
	private void order(OwnedPartition partition, boolean isFreshFirst) {
		partition.ranges().freshFirst(isFreshFirst, false);
		partition.reading().hold(!isFreshFirst && !partition.ranges().gaps().isEmpty());
		partition.ranges()
			.all()
			.stream()
			.filter(PartitionRange::isBacklog)
			.forEach((gap) -> gap.queues().yieldToOthers(isFreshFirst));
	}

	/**
	 * A paused partition does not jump, because its new records would only grow old, too.
	 */
	private boolean mayJump(OwnedPartition partition, Set<TopicPartition> paused) {
		PartitionRanges ranges = partition.ranges();
		return ranges.all().size() < MOST_STRETCHES && partition.reading().isPlaced() && !ranges.suspects().exist()
				&& !ranges.last().queues().isPaused() && !paused.contains(partition.id()) && !this.queue.isHalted();
	}

	/**
	 * Whether more records wait than there are slots, so that the partition jumps at
	 * once. Fewer records may all start together, so they get time until the next check.
	 */
	private boolean isLong(RangeReader reading) {
		return reading.pending().size() + this.positions.lag(reading.id()) > this.queue.slots();
	}

	private void prepare(OwnedPartition partition, BacklogTracker catchUp, Map<TopicPartition, RangeSplit> cuts) {
		RangeReader reading = partition.reading();
		RangeSplit cut = new RangeSplit(reading.range());
		if (!cut.fits()) {
			// The commit metadata cannot describe the split before the waiting records
			// have run. So admit no further records meanwhile.
			reading.hold(reading.range().queues().isMoving());
			partition.ranges().freshFirst(true, reading.isHeld());
		}
		else if (catchUp.hasMovedOn(cut)
				&& (reading.nextPending() != null || cut.from() < reading.ledger().next() - 1)) {
			cuts.put(partition.id(), cut);
		}
	}

	/**
	 * Moves partitions to the last record of their logs, and returns whether any has
	 * jumped. That record counts as new, because only a settled offset can mark the end
	 * of a gap in the commit metadata.
	 */
	private boolean jump(Map<TopicPartition, RangeSplit> cuts) {
		boolean hasJumped = false;
		for (Map.Entry<TopicPartition, Long> end : this.reader.ends(cuts.keySet()).entrySet()) {
			OwnedPartition partition = this.intake.present(end.getKey());
			RangeSplit cut = Objects.requireNonNull(cuts.get(end.getKey()));
			long offset = end.getValue() - 1;
			// Do not jump if the log was truncated, because the next poll must notice
			// that.
			long position = this.positions.of(partition.id());
			long expected = partition.reading().expected();
			if (offset > cut.from() && end.getValue() >= expected && (position < 0 || position >= expected)) {
				LOGGER.info(
						"Queue '{}' is behind in '{}': it continues at offset {}, and catches up from {} beside that",
						this.queue.id(), partition.id(), offset, cut.from());
				this.intake.jump(partition, cut, offset);
				Objects.requireNonNull(this.watched.get(partition)).jumped(offset, this.time.now());
				order(partition, true);
				hasJumped = true;
			}
		}
		return hasJumped;
	}

	/**
	 * Maximum duration of the next poll. It is short while partitions with gaps may be
	 * assigned, because these return no record before a seek, which follows only after
	 * the poll.
	 */
	public long nanosUntilLook() {
		boolean mayGetGaps = this.queue.freshFirst() != null || !this.queue.arePausesKnown();
		return Math.min(this.reader.nanosUntilLook(), mayGetGaps ? 2 * INTERVAL_NANOS : Long.MAX_VALUE);
	}

	/**
	 * Describes a partition for operators.
	 * @param waitsSince timestamp of its oldest waiting record
	 */
	public Backlog view(OwnedPartition partition, @Nullable Instant waitsSince) {
		BacklogTracker catchUp = this.watched.get(partition);
		if (catchUp == null && !partition.ranges().isSplit()) {
			return new Backlog(0, OffsetRanges.EMPTY, 0, BacklogTracker.withParked(partition, waitsSince), null);
		}
		return ((catchUp != null) ? catchUp : new BacklogTracker(partition)).view();
	}

}
