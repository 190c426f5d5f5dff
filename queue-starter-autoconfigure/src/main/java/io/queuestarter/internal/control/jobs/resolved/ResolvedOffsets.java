package io.queuestarter.internal.control.jobs.resolved;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedBackup;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * The resolved offsets of one dead-letter partition, as a job updates them. If 0 to 9, 12
 * and 13 are resolved, the commit has the watermark 10, and its metadata lists 12 and 13.
 * <p>
 * When the metadata is full, its list moves into "notes", which are records in the
 * dead-letter partition itself. The commit then refers to the notes, and lists only what
 * was resolved since. <em>Job thread only.</em>
 */
public final class ResolvedOffsets {

	/**
	 * Readers must scan from the first note to the last. If more than this many other
	 * records lie in between, all notes are written again at the end of the partition.
	 */
	private static final int MAX_RECORDS_BETWEEN_NOTES = 2_000;

	private final PartitionStamp stamp;

	private long watermark;

	/**
	 * First and last offset of each range that the commit must list.
	 */
	private final TreeMap<Long, Long> recent = new TreeMap<>();

	/**
	 * The resolved offsets that the notes list. They may overlap with {@link #recent}.
	 */
	private OffsetRanges noted = OffsetRanges.EMPTY;

	/** Where the notes are in the partition, or null if there are none. */
	private @Nullable LogSpan notes;

	/** Records between the first and the last note, other than the notes of this job. */
	private long recordsBetweenNotes;

	private boolean changed;

	/**
	 * Continues from the offsets that earlier jobs resolved.
	 * @param before these offsets, from both the commit and its notes
	 * @param commit their commit, or {@code null}
	 * @param start start offset of the partition; the deleted offsets below it count as
	 * resolved
	 * @param stamp identifies the partition in the commit, so that a commit copied from
	 * another topic is recognized
	 */
	ResolvedOffsets(Resolved before, @Nullable ResolvedCommit commit, long start, PartitionStamp stamp) {
		this.stamp = stamp;
		this.watermark = before.watermark();
		OffsetRanges listed = before.above();
		// The next commit refers to the same notes. So it must list only what the
		// earlier commit listed itself, as far as those offsets still exist.
		if (commit != null && commit.notes() != null && !listed.isEmpty()) {
			this.noted = listed;
			this.notes = commit.notes();
			this.recordsBetweenNotes = this.notes.size();
			listed = commit.listed().below(listed.last(listed.size() - 1) + 1);
		}
		for (int range = 0; range < listed.size(); range++) {
			add(listed.first(range), listed.last(range));
		}
		add(0, start - 1);
		this.changed = false;
	}

	/**
	 * Marks offsets as resolved, including the last.
	 */
	public void add(long first, long last) {
		long from = first;
		long to = last;
		Map.Entry<Long, Long> near = this.recent.floorEntry(to + 1);
		while (near != null && near.getValue() >= from - 1) {
			from = Math.min(from, near.getKey());
			to = Math.max(to, near.getValue());
			this.recent.remove(near.getKey());
			near = this.recent.floorEntry(to + 1);
		}
		this.recent.put(from, to);
		this.changed = true;
		while (!this.recent.isEmpty() && this.recent.firstKey() <= this.watermark) {
			this.watermark = this.noted
				.nextMissing(Math.max(this.watermark, this.recent.pollFirstEntry().getValue() + 1));
		}
	}

	public boolean contains(long offset) {
		Map.Entry<Long, Long> range = this.recent.floorEntry(offset);
		return offset < this.watermark || (range != null && range.getValue() >= offset) || this.noted.contains(offset);
	}

	/**
	 * Lowest unresolved offset.
	 */
	public long watermark() {
		return this.watermark;
	}

	/**
	 * Returns what to commit, or {@code null} if nothing has changed.
	 * @param writer writes notes and returns where they are; called only if the metadata
	 * would be too long
	 */
	@Nullable OffsetAndMetadata changes(AckedSetCodec codec, int maxMetadataLength, Function<OffsetRanges, LogSpan> writer) {
		if (!this.changed) {
			return null;
		}
		// Once the watermark has passed all that the notes list, readers no longer need
		// them.
		if (this.noted.isEmpty() || this.noted.last(this.noted.size() - 1) < this.watermark) {
			this.notes = null;
		}
		OffsetRanges listed = listed();
		OffsetAndMetadata commit = new ResolvedCommit(this.watermark, listed, this.notes, this.stamp)
			.write(codec, maxMetadataLength)
			.orElseGet(() -> {
				moveToNotes(listed, writer);
				return new ResolvedCommit(this.watermark, OffsetRanges.EMPTY, this.notes, this.stamp)
					.write(codec, maxMetadataLength)
					.orElseThrow();
			});
		this.changed = false;
		return commit;
	}

	/** Moves the listed offsets into notes. Changes nothing if a write fails. */
	private void moveToNotes(OffsetRanges listed, Function<OffsetRanges, LogSpan> writer) {
		OffsetRanges all = OffsetRanges.union(List.of(this.noted, listed));
		LogSpan written = writer.apply(listed);
		LogSpan earlier = this.notes;
		long others = (earlier != null) ? this.recordsBetweenNotes + written.start() - earlier.end() : 0;
		if (others > MAX_RECORDS_BETWEEN_NOTES) {
			written = writer.apply(all.between(this.watermark, Long.MAX_VALUE));
			earlier = null;
			others = 0;
		}
		this.notes = new LogSpan((earlier != null) ? earlier.start() : written.start(), written.end());
		this.recordsBetweenNotes = others;
		this.noted = all;
		this.recent.clear();
	}

	/** The notes that list all resolved offsets of the log. */
	List<ProducerRecord<byte[], byte[]>> backup(String group, TopicPartition partition, LogSpan log) {
		OffsetRanges above = OffsetRanges.union(List.of(this.noted, listed()));
		return ResolvedBackup.notes(group, partition, this.stamp, new Resolved(this.watermark, above).within(log));
	}

	private OffsetRanges listed() {
		OffsetRanges.Builder builder = new OffsetRanges.Builder();
		this.recent.forEach(builder::add);
		return builder.build();
	}

	/**
	 * Forces another commit, after one that failed or whose result is unknown.
	 */
	void markChanged() {
		this.changed = true;
	}

}
