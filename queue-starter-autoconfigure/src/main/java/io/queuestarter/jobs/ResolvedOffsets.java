package io.queuestarter.jobs;

import java.util.Map;
import java.util.TreeMap;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.browse.Resolved;
import io.queuestarter.ledger.AckedSet;
import io.queuestarter.ledger.AckedSetCodec;
import io.queuestarter.ledger.AckedSetCodec.Encoded;
import io.queuestarter.ledger.OffsetRanges;
import io.queuestarter.ledger.PartitionStamp;

/**
 * Resolved offsets of one partition, updated by a job. <em>Job thread only.</em>
 */
final class ResolvedOffsets {

	/** The commit metadata has room for any subset of this many offsets. */
	private static final long BITMAP_SPAN = 24_000;

	/** Maximum encoded size of ranges that exceed this span. */
	private static final int RUN_BYTES = 3_000;

	private static final int BITS_OF_A_BYTE = 7;

	private final PartitionStamp stamp;

	private long watermark;

	/** First and last offset of each separate range above the watermark. */
	private final TreeMap<Long, Long> ranges = new TreeMap<>();

	private boolean changed;

	/** Dead letters in flight, which may be resolved soon. */
	private int pending;

	/** Maximum encoded size of the ranges, without the {@link #uncounted} ones. */
	private long bytes;

	private int uncounted;

	/**
	 * Continues from the offsets that earlier jobs resolved.
	 * @param before the committed state
	 * @param start start offset of the partition
	 * @param stamp stamp of the partition
	 */
	ResolvedOffsets(Resolved before, long start, PartitionStamp stamp) {
		this.stamp = stamp;
		this.watermark = before.watermark();
		OffsetRanges above = before.above();
		for (int range = 0; range < above.size(); range++) {
			addRange(above.first(range), above.last(range));
		}
		addBelow(start);
		count();
		this.changed = false;
	}

	/**
	 * Whether the commit metadata has room for an offset and for all those in flight.
	 * @param offset an offset
	 * @return {@code false} if it must not be resolved now
	 */
	boolean hasRoom(long offset) {
		if (offset - this.watermark < BITMAP_SPAN) {
			return true;
		}
		int most = bytesOf(offset - this.watermark) + 1;
		if (this.bytes + (long) (this.uncounted + this.pending + 1) * most <= RUN_BYTES) {
			return true;
		}
		count();
		return this.bytes + (long) (this.pending + 1) * most <= RUN_BYTES;
	}

	private void count() {
		long position = this.watermark;
		this.bytes = 0;
		this.uncounted = 0;
		for (Map.Entry<Long, Long> range : this.ranges.entrySet()) {
			this.bytes += bytesOf(range.getKey() - position) + bytesOf(range.getValue() - range.getKey() + 1);
			position = range.getValue() + 1;
		}
	}

	private static int bytesOf(long number) {
		return (Long.SIZE - Long.numberOfLeadingZeros(number | 1) + BITS_OF_A_BYTE - 1) / BITS_OF_A_BYTE;
	}

	/** A dead letter is now in flight. */
	void begin() {
		this.pending++;
	}

	/** A dead letter is no longer in flight. */
	void end() {
		this.pending--;
	}

	/** Whether dead letters are in flight. */
	boolean isPending() {
		return this.pending > 0;
	}

	/**
	 * Marks an offset as resolved.
	 * @param offset the offset
	 */
	void add(long offset) {
		addRange(offset, offset);
	}

	/**
	 * Marks all offsets below a limit as resolved.
	 * @param end the limit, exclusive
	 */
	void addBelow(long end) {
		if (end > this.watermark) {
			addRange(this.watermark, end - 1);
		}
	}

	/**
	 * Marks offsets without records as resolved. Does nothing if there is no room; the
	 * next job then finds them again.
	 * @param first first offset
	 * @param last last offset
	 */
	void addHole(long first, long last) {
		if (first <= this.watermark || hasRoom(last)) {
			addRange(first, last);
		}
	}

	private void addRange(long first, long last) {
		long from = first;
		long to = last;
		Map.Entry<Long, Long> near = this.ranges.floorEntry(to + 1);
		while (near != null && near.getValue() >= from - 1) {
			from = Math.min(from, near.getKey());
			to = Math.max(to, near.getValue());
			this.ranges.remove(near.getKey());
			near = this.ranges.floorEntry(to + 1);
		}
		this.changed = true;
		this.uncounted++;
		if (from <= this.watermark) {
			this.watermark = Math.max(this.watermark, to + 1);
		}
		else {
			this.ranges.put(from, to);
		}
	}

	boolean contains(long offset) {
		if (offset < this.watermark) {
			return true;
		}
		Map.Entry<Long, Long> range = this.ranges.floorEntry(offset);
		return range != null && range.getValue() >= offset;
	}

	/** Lowest unresolved offset. */
	long watermark() {
		return this.watermark;
	}

	/**
	 * Returns the changes to commit.
	 * @param codec encodes the metadata
	 * @return offset and metadata, or {@code null} if nothing has changed
	 * @throws ResolvedSetFullException if the metadata has no room for all ranges
	 */
	@Nullable OffsetAndMetadata changes(AckedSetCodec codec) {
		if (!this.changed) {
			return null;
		}
		OffsetRanges.Builder builder = new OffsetRanges.Builder();
		this.ranges.forEach(builder::add);
		// The explicit end makes the metadata non-empty, even without ranges.
		Encoded metadata = codec.encode(this.watermark, new AckedSet(builder.build(), this.watermark + 1), this.stamp);
		if (metadata.truncated()) {
			throw new ResolvedSetFullException();
		}
		this.changed = false;
		return new OffsetAndMetadata(this.watermark, metadata.text());
	}

	/** Forces another commit, after one that failed or whose result is unknown. */
	void touch() {
		this.changed = true;
	}

}
