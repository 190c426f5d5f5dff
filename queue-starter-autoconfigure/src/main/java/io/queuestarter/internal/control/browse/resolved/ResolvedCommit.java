package io.queuestarter.internal.control.browse.resolved;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * The commit that says which dead letters of a partition are resolved, and its format.
 * Resolved offsets that do not fit into its metadata are in {@link ResolvedNotes notes},
 * which are records in the dead-letter partition.
 *
 * @param watermark lowest unresolved offset, which is the committed offset
 * @param listed resolved offsets above the watermark that the metadata itself lists
 * @param notes where the notes are in the partition, or {@code null} without notes
 * @param stamp identifies the partition that the commit was written for, so that a commit
 * copied from another topic is recognized
 */
/*
 * Without notes, the metadata is that of AckedSetCodec, which all releases read. With
 * notes it is "qs4:watermark:start:end:base:text". Start and end enclose the notes, and
 * the codec's text is relative to base.
 */
public record ResolvedCommit(long watermark, OffsetRanges listed, @Nullable LogSpan notes, PartitionStamp stamp) {

	private static final String MARK = "qs4:";

	private static final Pattern WITH_NOTES = Pattern.compile(MARK + "([0-9]{1,18}):".repeat(4) + "(.+)");

	/**
	 * Parses a commit. Returns nothing if it is damaged, or if a later version wrote it.
	 */
	public static Optional<ResolvedCommit> read(OffsetAndMetadata commit) {
		Matcher parts = WITH_NOTES.matcher(commit.metadata());
		if (!parts.matches()) {
			return AckedSetText.read(commit.offset(), commit.metadata())
				.filter((text) -> !text.set().hasBacklogs())
				.map((text) -> new ResolvedCommit(commit.offset(), text.set().settled(), null, text.stamp()));
		}
		LogSpan notes = new LogSpan(Long.parseLong(parts.group(2)), Long.parseLong(parts.group(3)));
		return AckedSetText.read(Long.parseLong(parts.group(4)), parts.group(5))
			.filter((text) -> Long.parseLong(parts.group(1)) == commit.offset() && notes.start() < notes.end())
			.map((text) -> new ResolvedCommit(commit.offset(), text.set().settled(), notes, text.stamp()));
	}

	/**
	 * Whether a later version wrote the metadata. The codec alone would also say so of a
	 * commit with notes, because it does not know that prefix.
	 */
	static boolean isNewer(String metadata) {
		return AckedSetText.isNewer(metadata) && !metadata.startsWith(MARK);
	}

	/**
	 * Encodes the commit. Returns nothing if the listed offsets do not fit into the
	 * metadata.
	 */
	public Optional<OffsetAndMetadata> write(AckedSetCodec codec, int maxMetadataLength) {
		long base = (this.notes == null || this.listed.isEmpty()) ? this.watermark : this.listed.first(0) - 1;
		// The explicit end makes the text non-empty, even without ranges.
		AckedSetCodec.Encoded encoded = codec.encode(base, new AckedSet(this.listed, base + 1), this.stamp);
		String metadata = (this.notes != null) ? MARK + this.watermark + ":" + this.notes.start() + ":"
				+ this.notes.end() + ":" + base + ":" + encoded.text() : encoded.text();
		return (encoded.truncated() || metadata.length() > maxMetadataLength) ? Optional.empty()
				: Optional.of(new OffsetAndMetadata(this.watermark, metadata));
	}

}
