package io.queuestarter.internal.control.browse.resolved;

import java.util.List;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The resolved (merged, replayed or purged) dead letters of a partition. Kafka cannot
 * delete single records, so such letters usually stay in their topic. Their offsets are
 * stored as a {@link ResolvedCommit}, in a consumer group used only by jobs.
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
	 * The consumer group that stores the resolved offsets for the given group of a queue.
	 */
	public static String group(String group) {
		return group + ".dlq";
	}

	/**
	 * Decodes a committed offset. Commits without metadata are ignored: they were not
	 * written by a job. Commits beyond the end offset are ignored too: the topic was
	 * created again. Only a {@link ResolvedBackup} can resolve their letters. Check for
	 * {@link UnreadableCommits} first.
	 * @param commit the committed offset, or {@code null} if there is none
	 * @param noted the offsets in the commit's notes, or {@code null} if it has none.
	 * Notes are records that list the resolved offsets which did not fit into the commit.
	 * @param end end offset of the partition
	 */
	public static Resolved of(@Nullable OffsetAndMetadata commit, @Nullable OffsetRanges noted, long end) {
		if (commit == null || !counts(commit, end)) {
			return NOTHING;
		}
		OffsetRanges listed = ResolvedCommit.read(commit)
			.filter((read) -> read.notes() == null || noted != null)
			.orElseThrow(() -> new UnreadableException(
					"The resolved dead letters at offset " + commit.offset() + " cannot be read"))
			.listed();
		return new Resolved(commit.offset(),
				((noted != null) ? OffsetRanges.union(List.of(listed, noted)) : listed).between(commit.offset(), end));
	}

	/** Whether a partition has a commit that {@link #of} does not ignore. */
	public static boolean counts(@Nullable OffsetAndMetadata commit, long end) {
		return commit != null && !commit.metadata().isEmpty() && commit.offset() <= end;
	}

	/** The resolved offsets of a span. */
	public OffsetRanges within(LogSpan span) {
		OffsetRanges.Builder all = new OffsetRanges.Builder();
		if (this.watermark > 0) {
			all.add(0, this.watermark - 1);
		}
		all.addAllFrom(this.above, this.watermark);
		return all.build().between(span.start(), span.end());
	}

	/** Whether the dead letter at an offset is resolved. */
	public boolean contains(long offset) {
		return offset < this.watermark || this.above.contains(offset);
	}

	/**
	 * Counts the unresolved offsets from {@code start} up to, but not including, {@code
	 * end}.
	 */
	public long unresolved(long start, long end) {
		long from = Math.max(start, this.watermark);
		if (from >= end) {
			return 0;
		}
		return end - from - this.above.between(from, end).count();
	}

	/**
	 * Lowest unresolved offset at or above an offset.
	 */
	public long nextUnresolved(long offset) {
		return this.above.nextMissing(Math.max(offset, this.watermark));
	}

}
