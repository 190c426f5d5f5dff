package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 * allowed, how fast the backlog shrinks, and whether retention threatens it. With a
 * retention of ten hours, the backlog is threatened once its oldest record is five hours
 * old, and until that age is below four hours. <em>Consumer thread only.</em>
 */
final class BacklogTracker {

	private static final Logger LOGGER = LoggerFactory.getLogger(FreshFirst.class);

	/**
	 * Used share of the retention from which the backlog goes first. It is well below 1,
	 * because the backlog takes time even with all slots.
	 */
	private static final double THREAT = 0.5;

	/** Used share of the retention below which new records go first again. */
	private static final double SAFE = 0.4;

	/** Time in which older samples of the throughput lose most of their weight. */
	private static final double PACE_SECONDS = 10;

	private final OwnedPartition partition;

	/** Time of the last jump. */
	private Instant jumped = Instant.EPOCH;

	/** Offset at which the partition continued after the last jump, or -1. */
	private long jumpedTo = -1;

	private @Nullable Instant threatenedSince;

	/** Moving average of the record size, over about 20 samples. */
	private double recordBytes;

	private long left;

	private long lookedNanos;

	/** Number of finished old records, in which earlier samples count less. */
	private double finished;

	/** The time that these records took, weighted in the same way. */
	private double seconds;

	BacklogTracker(OwnedPartition partition) {
		this.partition = partition;
	}

	void jumped(long offset, Instant now) {
		this.jumpedTo = offset;
		this.jumped = now;
		this.left = left();
	}

	/**
	 * Whether a record has started since the last jump. If not, another jump would only
	 * use up one of the limited number of gaps.
	 */
	boolean hasMovedOn(RangeSplit cut) {
		return cut.from() > this.jumpedTo;
	}

	/**
	 * Whether enough time has passed for another jump. That time starts at 500 ms and
	 * doubles with each gap, up to {@code maxAge}. Otherwise records that arrive with old
	 * timestamps would use up the allowed gaps at once.
	 */
	boolean hasRested(Duration after, Instant now) {
		Duration rest = Duration.ofMillis(500L << this.partition.ranges().gaps().size());
		return !now.isBefore(this.jumped.plus((rest.compareTo(after) < 0) ? rest : after));
	}

	/**
	 * Time since which the next new record waits, or null. The first record after a jump
	 * was in the log before, so it counts from the time of the jump.
	 */
	@Nullable Instant newSince() {
		Next next = Next.of(this.partition.reading());
		if (next == null) {
			return null;
		}
		return (next.offset() > this.jumpedTo) ? next.time() : this.jumped;
	}

	boolean isThreatened() {
		return this.threatenedSince != null;
	}

	/**
	 * Updates the throughput, and whether retention threatens the backlog.
	 * @param log bounds of the log, or {@code null} while {@code fresh-first} is off
	 */
	void look(@Nullable LogBounds log, Instant now, long nowNanos) {
		boolean wasBehind = this.left > 0;
		lookAtPace(nowNanos);
		if (wasBehind && this.left == 0) {
			LOGGER.info("The backlog of '{}' is finished", this.partition.id());
		}
		List<PartitionRange> gaps = this.partition.ranges().gaps();
		RangeReader reading = gaps.isEmpty() ? this.partition.reading() : this.partition.gap();
		boolean isOldest = reading != null && (gaps.isEmpty() || reading.range() == gaps.get(0));
		Next oldest = (reading != null && isOldest) ? Next.of(reading) : null;
		if (log == null || (oldest == null && gaps.isEmpty() && this.partition.reading().ledger().tracked() == 0)) {
			this.threatenedSince = null;
		}
		else if (oldest != null && log.start() >= 0) {
			// While the oldest record or the start of the log is unknown, the last
			// result stays.
			this.recordBytes += (oldest.bytes() - this.recordBytes) / ((this.recordBytes > 0) ? 20 : 1);
			double used = log.retentionUsed(Duration.between(oldest.time(), now), oldest.offset(), this.recordBytes);
			boolean isThreatened = used >= (isThreatened() ? SAFE : THREAT);
			this.threatenedSince = isThreatened ? Objects.requireNonNullElse(this.threatenedSince, now) : null;
		}
	}

	private void lookAtPace(long nowNanos) {
		long before = this.left;
		this.left = left();
		double passed = (nowNanos - this.lookedNanos) / 1e9;
		double kept = (before > 0) ? Math.exp(-passed / PACE_SECONDS) : 0;
		this.finished = (before > 0) ? this.finished * kept + Math.max(0, before - this.left) : 0;
		this.seconds = (before > 0) ? this.seconds * kept + passed : 0;
		this.lookedNanos = nowNanos;
	}

	private long left() {
		PartitionRanges ranges = this.partition.ranges();
		return ranges.isSplit()
				? ranges.unread().count() + ranges.sum((range) -> range.isBacklog() ? range.outstanding() : 0) : 0;
	}

	/**
	 * Returns the timestamp of the head if it is parked by an outage pause, and otherwise
	 * {@code since}. Parked records are in no dispatcher queue, so their age would be
	 * missed.
	 */
	static @Nullable Instant withParked(OwnedPartition partition, @Nullable Instant since) {
		Delivery head = partition.reading().ledger().head();
		boolean isParked = head != null && head.waitsFor() == WaitReason.OUTAGE && head.timestamp() > 0
				&& partition.reading().isBuffered();
		return (head != null && isParked) ? Instant.ofEpochMilli(head.timestamp()) : since;
	}

	Backlog view() {
		return new Backlog(left(), this.partition.ranges().unread(),
				(this.seconds >= 1) ? this.finished / this.seconds : 0, withParked(this.partition, newSince()),
				this.threatenedSince);
	}

	/**
	 * The oldest record that waits for a slot or to enter the ledger, among the new
	 * records or in a gap.
	 */
	private record Next(long offset, Instant time, int bytes) {

		/** Returns null if there is none, or if it has no timestamp. */
		static @Nullable Next of(RangeReader reading) {
			Delivery queued = reading.range().queues().first();
			ConsumerRecord<byte[], byte[]> pending = reading.nextPending();
			if (queued != null) {
				return of(queued.offset(), queued.timestamp(), queued.size());
			}
			return (pending != null)
					? of(pending.offset(), pending.timestamp(),
							Math.max(pending.serializedKeySize(), 0) + Math.max(pending.serializedValueSize(), 0))
					: null;
		}

		private static @Nullable Next of(long offset, long millis, int bytes) {
			return (millis > 0) ? new Next(offset, Instant.ofEpochMilli(millis), bytes) : null;
		}

	}

}
