package io.queuestarter.browse;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.cluster.UnreadableException;
import io.queuestarter.ledger.AckedSetCodec;
import io.queuestarter.ledger.OffsetRanges;

/**
 * Resolved (merged, replayed or purged) dead letters of a partition. Stored as a
 * committed offset with metadata, in a consumer group used only by jobs.
 *
 * @param watermark lowest unresolved offset
 * @param above resolved offsets above the watermark
 */
public record Resolved(long watermark, OffsetRanges above) {

	/**
	 * Nothing is resolved.
	 */
	public static final Resolved NOTHING = new Resolved(0, OffsetRanges.EMPTY);

	/**
	 * Consumer group that stores the resolved offsets.
	 * @param group consumer group of the queue
	 * @return the group id
	 */
	public static String group(String group) {
		return group + ".dlq";
	}

	/**
	 * Decodes a committed offset. Commits without metadata are ignored: they were not
	 * written by a job. Commits beyond the end offset are ignored too: the topic was
	 * created again. Their dead letters count as unresolved, so none is hidden. Check for
	 * {@link UnreadableCommits} first.
	 * @param commit the committed offset, or {@code null} if there is none
	 * @param end end offset of the partition
	 * @return the resolved dead letters
	 */
	public static Resolved of(@Nullable OffsetAndMetadata commit, long end) {
		if (commit == null || commit.metadata().isEmpty() || commit.offset() > end) {
			return NOTHING;
		}
		return AckedSetCodec.decode(commit.offset(), commit.metadata())
			.map((set) -> new Resolved(commit.offset(), set.below(end).settled()))
			.orElseThrow(() -> new UnreadableException(
					"The resolved dead letters at offset " + commit.offset() + " cannot be read"));
	}

	/**
	 * Whether a dead letter is resolved.
	 * @param offset its offset
	 * @return {@code true} if it is
	 */
	public boolean contains(long offset) {
		return offset < this.watermark || this.above.contains(offset);
	}

	/**
	 * Counts unresolved offsets.
	 * @param start start offset of the partition
	 * @param end end offset of the partition
	 * @return the number, at least 0
	 */
	public long unresolved(long start, long end) {
		long from = Math.max(start, this.watermark);
		if (from >= end) {
			return 0;
		}
		OffsetRanges.Builder within = new OffsetRanges.Builder();
		within.addAllFrom(this.above.below(end), from);
		return end - from - within.build().count();
	}

	/**
	 * Lowest unresolved offset at or above an offset.
	 */
	long next(long offset) {
		long next = Math.max(offset, this.watermark);
		for (int range = 0; range < this.above.size(); range++) {
			if (next >= this.above.first(range) && next <= this.above.last(range)) {
				next = this.above.last(range) + 1;
			}
		}
		return next;
	}

	/**
	 * Highest unresolved offset at or below an offset. Below the watermark if there is
	 * none.
	 */
	long previous(long offset) {
		long previous = offset;
		for (int range = this.above.size() - 1; range >= 0; range--) {
			if (previous >= this.above.first(range) && previous <= this.above.last(range)) {
				previous = this.above.first(range) - 1;
			}
		}
		return previous;
	}

}
