package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.RangeSplit;

/**
 * Measures the backlog of one partition for {@code fresh-first}, which <em>jumps</em> to
 * the end of the log and leaves the old records as a gap. It tracks when another jump is
 * allowed, how fast the backlog shrinks, and whether retention threatens it. Retention by
 * age and by size both count. With ten hours and no size limit, the backlog is threatened
 * once its oldest record is five hours old, and until that age is below four hours.
 * <em>Consumer thread only.</em>
 */
final class BacklogTracker {

	private static final Logger LOGGER = LoggerFactory.getLogger(FreshFirst.class);

	/**
	 * Used share of the retention from which the backlog goes first. It is well below 1,
	 * because the backlog takes time even with all slots.
	 */
	private static final double THREATENED_SHARE = 0.5;

	/** Used share of the retention below which new records go first again. */
	private static final double SAFE_SHARE = 0.4;

	/** Time over which the throughput is measured. */
	private static final long PACE_NANOS = TimeUnit.SECONDS.toNanos(10);

	private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	/** They cover at least two seconds. */
	private static final int MIN_READINGS = 11;

	private final OwnedPartition partition;

	/** Time of the last jump. */
	private Instant jumpedAt = Instant.EPOCH;

	/** Offset at which the partition continued after the last jump, or -1. */
	private long jumpedTo = -1;

	private @Nullable Instant threatenedSince;

	/** Moving average of the record size, over about 20 samples. */
	private double recordBytes;

	private long remaining;

	/** Number of old records that have finished. */
	private long finished;

	/** That number in the last ten seconds; empty while there is nothing to measure. */
	private final List<Reading> readings = new ArrayList<>();

	BacklogTracker(OwnedPartition partition) {
		this.partition = partition;
	}

	void jumped(long offset, Instant now) {
		this.jumpedTo = offset;
		this.jumpedAt = now;
		this.remaining = countRemaining();
	}

	/**
	 * Whether a record has started since the last jump. If not, another jump would only
	 * use up one of the limited number of gaps.
	 */
	boolean hasMovedOn(RangeSplit split) {
		return split.gapStart() > this.jumpedTo;
	}

	/**
	 * Whether enough time has passed for another jump. That time starts at 500 ms and
	 * doubles with each gap, up to {@code maxAge}. Otherwise records that arrive with old
	 * timestamps would use up the allowed gaps at once.
	 */
	boolean isCooldownOver(Duration maxAge, Instant now) {
		Backoff cooldown = Backoff.doubling(Duration.ofMillis(500), maxAge);
		return !now.isBefore(this.jumpedAt.plus(cooldown.after(this.partition.ranges().gaps().size() + 1)));
	}

	/**
	 * Time since which the next new record waits, or null. The first record after a jump
	 * was in the log before, so it counts from the time of the jump.
	 */
	@Nullable Instant newSince() {
		WaitingRecord next = WaitingRecord.of(this.partition.reader());
		if (next == null) {
			return null;
		}
		return (next.offset() > this.jumpedTo) ? next.time() : this.jumpedAt;
	}

	boolean isThreatened() {
		return this.threatenedSince != null;
	}

	/**
	 * Updates the throughput, and whether retention threatens the backlog.
	 * @param log bounds of the log, or {@code null} while {@code fresh-first} is off
	 */
	void sample(@Nullable LogBounds log, Instant now, long nowNanos) {
		boolean wasBehind = this.remaining > 0;
		sampleThroughput(nowNanos);
		if (wasBehind && this.remaining == 0) {
			LOGGER.info("The backlog of '{}' is finished", this.partition.id());
		}
		List<PartitionRange> gaps = this.partition.ranges().gaps();
		RangeReader reader = gaps.isEmpty() ? this.partition.reader() : this.partition.gapReader();
		boolean isOldest = reader != null && (gaps.isEmpty() || reader.range() == gaps.get(0));
		WaitingRecord oldest = (reader != null && isOldest) ? WaitingRecord.of(reader) : null;
		// There is no threat if the setting is off, or the partition has no records
		// left.
		if (log == null || (oldest == null && gaps.isEmpty() && this.partition.reader().ledger().tracked() == 0)) {
			this.threatenedSince = null;
		}
		else if (oldest != null && log.start() >= 0) {
			// While the oldest record or the start of the log is unknown, the last
			// result stays.
			this.recordBytes += (oldest.bytes() - this.recordBytes) / ((this.recordBytes > 0) ? 20 : 1);
			double used = log.retentionUsed(Duration.between(oldest.time(), now), oldest.offset(), this.recordBytes);
			boolean isThreatened = used >= (isThreatened() ? SAFE_SHARE : THREATENED_SHARE);
			this.threatenedSince = isThreatened ? Objects.requireNonNullElse(this.threatenedSince, now) : null;
		}
	}

	private void sampleThroughput(long nowNanos) {
		long before = this.remaining;
		this.remaining = countRemaining();
		this.finished += Math.max(0, before - this.remaining);
		this.readings.removeIf((reading) -> nowNanos - reading.nanos() > PACE_NANOS);
		// A finished backlog counts for ten more seconds, because the backlogs of other
		// partitions take over its slots.
		if (this.remaining == 0 && (this.readings.isEmpty() || this.readings.getFirst().finished() == this.finished)) {
			this.readings.clear();
		}
		else if (this.readings.isEmpty() || nowNanos - this.readings.getLast().nanos() >= READING_NANOS) {
			this.readings.add(new Reading(nowNanos, this.finished));
		}
	}

	private Backlog.Pace pace() {
		if (this.readings.size() < MIN_READINGS) {
			return Backlog.Pace.NONE;
		}
		Reading middle = this.readings.get(this.readings.size() / 2);
		return new Backlog.Pace(middle.perSecondSince(this.readings.getFirst()),
				this.readings.getLast().perSecondSince(middle));
	}

	private long countRemaining() {
		PartitionRanges ranges = this.partition.ranges();
		return ranges.isSplit()
				? ranges.unread().count() + ranges.sum((range) -> range.isGap() ? range.outstanding() : 0) : 0;
	}

	/**
	 * Returns the timestamp of the head if it is parked by an outage pause, and otherwise
	 * {@code since}. Parked records are in no dispatcher queue, so their age would be
	 * missed.
	 */
	static @Nullable Instant withParked(OwnedPartition partition, @Nullable Instant since) {
		Delivery head = partition.reader().ledger().head();
		boolean isParked = head != null && head.waitsFor() == WaitReason.OUTAGE && head.polled().timestamp() > 0
				&& partition.reader().usesQueueBuffer();
		return (head != null && isParked) ? Instant.ofEpochMilli(head.polled().timestamp()) : since;
	}

	Backlog view() {
		return new Backlog(countRemaining(), this.partition.ranges().unread(), pace(),
				withParked(this.partition, newSince()), this.threatenedSince);
	}

	private record Reading(long nanos, long finished) {

		double perSecondSince(Reading earlier) {
			return (this.finished - earlier.finished) * 1e9 / (this.nanos - earlier.nanos);
		}

	}

	/**
	 * The oldest record that waits for a slot or to enter the ledger, among the new
	 * records or in a gap.
	 */
	private record WaitingRecord(long offset, Instant time, int bytes) {

		/** Returns null if there is none, or if it has no timestamp. */
		static @Nullable WaitingRecord of(RangeReader reader) {
			Delivery queued = reader.range().queues().first();
			ConsumerRecord<byte[], byte[]> pending = reader.nextPending();
			if (queued != null) {
				return of(queued.offset(), queued.polled().timestamp(), queued.polled().size());
			}
			return (pending != null)
					? of(pending.offset(), pending.timestamp(),
							Math.max(pending.serializedKeySize(), 0) + Math.max(pending.serializedValueSize(), 0))
					: null;
		}

		private static @Nullable WaitingRecord of(long offset, long millis, int bytes) {
			return (millis > 0) ? new WaitingRecord(offset, Instant.ofEpochMilli(millis), bytes) : null;
		}

	}

}
