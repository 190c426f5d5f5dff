package io.queuestarter.internal.engine.delivery.range;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.OwnerMark;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.ledger.PauseMark;

/**
 * What the commit of a partition says, and how much space is left in it. Its offset is
 * the lowest unfinished one. Its metadata has the settled offsets above that, the
 * backlogs of the partition's {@link BacklogStrategy}, and the marks for the next owner.
 * <em>Consumer thread only.</em>
 */
/*
 * The commit metadata has a limited size. It lists the settled offsets as a bitmap or as
 * run lengths, and a bitmap cannot span a long gap. The ranges then share the space for
 * run lengths: the last range may use three quarters of it at most, and so may all other
 * ranges together.
 */
public final class PartitionCommit {

	private static final double MAX_METADATA_SHARE = 0.75;

	private final PartitionRanges ranges;

	private final AckedSetCodec codec;

	private PartitionStamp stamp = PartitionStamp.NONE;

	private Supplier<CopyMark> copies = () -> CopyMark.NONE;

	private Supplier<@Nullable List<PauseMark>> pausesInForce = List::of;

	/** The marks of the last commit. They stay while the pauses in force are unknown. */
	private List<PauseMark> pauses = List.of();

	private boolean marksIdleCommits;

	private boolean isTruncated;

	PartitionCommit(PartitionRanges ranges, AckedSetCodec codec) {
		this.ranges = ranges;
		this.codec = codec;
	}

	/**
	 * The offset and metadata to commit.
	 * @return the watermark, the leader epoch and the settled offsets above the
	 * watermark; or {@code null} if no offset is known. The leader epoch lets clients
	 * detect a truncated log.
	 */
	public @Nullable OffsetAndMetadata current() {
		long watermark = this.ranges.watermark();
		if (watermark < 0) {
			return null;
		}
		// Read after the watermark, because a copy is noted before its record is settled.
		CopyMark waiting = this.copies.get();
		OwnerMark mark = this.ranges.suspects().mark();
		AckedSetCodec.Encoded metadata = (this.ranges.isSplit() || !this.ranges.backlogs().isEmpty())
				? this.codec.encode(watermark, this.ranges.ledgerProgress().above(), this.stamp, mark, waiting)
				: this.codec.encode(this.ranges.last().ledger(), this.ranges.last().begun(), this.stamp, mark, waiting);
		// This check must follow the reading of the ledger. An offset is noted as
		// unacknowledged before it is settled, so none can be missed.
		if (this.ranges.unacknowledged().first() != UnacknowledgedOffsets.NONE) {
			Progress acknowledged = this.ranges.progress();
			watermark = acknowledged.watermark();
			metadata = this.codec.encode(watermark, acknowledged.above(), this.stamp, mark, waiting);
		}
		this.pauses = Objects.requireNonNullElse(this.pausesInForce.get(), this.pauses);
		if (!this.pauses.isEmpty()) {
			metadata = this.codec.withPauses(watermark, metadata, this.stamp, this.pauses);
		}
		this.isTruncated = metadata.truncated();
		int epoch = this.ranges.leaderEpoch();
		String text = (metadata.text().isEmpty() && this.marksIdleCommits) ? this.codec.idleMark(watermark)
				: metadata.text();
		return new OffsetAndMetadata(watermark, (epoch >= 0) ? Optional.of(epoch) : Optional.empty(), text);
	}

	/**
	 * Sets the stamp that later commits carry. It shows for which partition their
	 * metadata was written, because MirrorMaker copies metadata to topics with other
	 * offsets.
	 */
	public void stamp(PartitionStamp current) {
		this.stamp = current;
	}

	/**
	 * Sets who knows the marks for each commit.
	 * @param pausesInForce returns {@code null} while the pauses are unknown
	 */
	public void markWith(Supplier<CopyMark> copies, Supplier<@Nullable List<PauseMark>> pausesInForce) {
		this.copies = copies;
		this.pausesInForce = pausesInForce;
	}

	/** Gives each commit metadata, so that it differs from that of a tool. */
	public void markIdleCommits() {
		this.marksIdleCommits = true;
	}

	/** Sets the marks of the commit from which the partition starts. */
	public void inheritPauses(List<PauseMark> found) {
		this.pauses = found;
	}

	/**
	 * Whether the metadata of the last commit was too small to list all settled offsets.
	 * The next owner would run the missing ones again.
	 */
	public boolean isTruncated() {
		return this.isTruncated;
	}

	AckedSetCodec codec() {
		return this.codec;
	}

	/**
	 * Whether the commit metadata has space for a further record of a range.
	 * @param open number of the range's unsettled records that may each need an entry
	 */
	boolean hasMetadataSpace(PartitionRange range, int open) {
		if (!this.ranges.isSplit()) {
			return this.codec.hasRoomFor(range.ledger(), open, this.ranges.backlogs().entries());
		}
		// A range without unsettled records may exceed its share if it holds the
		// committed offset, or has settled offsets from an earlier commit ahead of it.
		// Those offsets take less space only after the records between them have run.
		// And a crash search must reach its suspect, whichever range has it.
		return metadataLoad(range, RangeWindow::neededEntries) <= 1
				|| (open == 0 && (range.ledger().restoredRangesAhead() > 0 || range == this.ranges.first()
						|| range.suspects().exist()));
	}

	/**
	 * The used fraction of the space that a range has in the commit metadata; above 1, it
	 * is full. With several ranges, the bitmap or the run lengths count, whichever is
	 * smaller. Run lengths must fit both the share of three quarters and the whole space.
	 * For example, if the last range needs 0.6 and a gap 0.1, the last range has the load
	 * 0.6 / 0.75 = 0.8, and the gap has the total, 0.7.
	 * @param open returns the number of entries that a range may need
	 */
	double metadataLoad(PartitionRange range, ToIntFunction<PartitionRange> open) {
		if (!this.ranges.isSplit()) {
			return this.codec.load(range.ledger().span(), open.applyAsInt(range), this.ranges.backlogs().entries());
		}
		PartitionRange last = this.ranges.last();
		double loadOfShare = 0;
		double total = 0;
		long lowest = Long.MAX_VALUE;
		for (PartitionRange each : this.ranges.all()) {
			double load = this.codec.runsLoad(each.ledger(), open.applyAsInt(each));
			loadOfShare += ((each == last) == (range == last)) ? load : 0;
			total += load;
			lowest = Math.min(lowest, each.ledger().watermark());
		}
		return Math.min(this.codec.bitmapLoad(last.ledger().knownEnd() - lowest),
				Math.max(loadOfShare / MAX_METADATA_SHARE, total));
	}

}
