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
 * Watches the old records of one partition: how old, how many, and whether retention
 * threatens them. <em>Consumer thread only.</em>
 */
final class BacklogTracker {

	private static final Logger LOGGER = LoggerFactory.getLogger(FreshFirst.class);

	/**
	 * Share of the retention from which the backlog goes first; all slots need time, too.
	 */
	private static final double THREAT = 0.5;

	/** Share below which new records go first again. */
	private static final double SAFE = 0.4;

	/** Time in which older samples of the pace lose most of their weight. */
	private static final double PACE_SECONDS = 10;

	private final OwnedPartition partition;

	/** Time of the last jump, and the offset at which it has continued. */
	private Instant jumped = Instant.EPOCH;

	private long jumpedTo = -1;

	private @Nullable Instant threatenedSince;

	private double recordBytes;

	private long left;

	private long lookedNanos;

	/** Sums of the samples, weighted by their age. */
	private double finished;

	private double seconds;

	BacklogTracker(OwnedPartition partition) {
		this.partition = partition;
	}

	void jumped(long offset, Instant now) {
		this.jumpedTo = offset;
		this.jumped = now;
		this.left = left();
	}

	/** If no record has started since the last jump, another would only use up a gap. */
	boolean hasMovedOn(RangeSplit cut) {
		return cut.from() > this.jumpedTo;
	}

	/**
	 * Records may arrive with old timestamps. The time between jumps doubles with each
	 * gap, so that those do not use up the gaps at once.
	 */
	boolean hasRested(Duration after, Instant now) {
		Duration rest = Duration.ofMillis(500L << this.partition.ranges().gaps().size());
		return !now.isBefore(this.jumped.plus((rest.compareTo(after) < 0) ? rest : after));
	}

	/**
	 * Time since which the next new record waits, or null. The first one after a jump is
	 * an old one.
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
	 * Takes a sample.
	 * @param log the log, or {@code null} while the oldest records go first anyway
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
			// Otherwise the last state holds, until the next record or the log is known.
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

	/** In an outage, the oldest records are parked and wait in no line. */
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
	 * The oldest record of a range that waits for a slot or for room.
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
