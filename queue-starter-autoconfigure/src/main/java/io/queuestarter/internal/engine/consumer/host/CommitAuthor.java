package io.queuestarter.internal.engine.consumer.host;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.AckedSetText;

/** Who has set the offset of a source partition, as far as its commit shows. */
public enum CommitAuthor {

	/** The metadata was written by a queue, for this offset. */
	QUEUE,

	/**
	 * The offset was reset or lost. Kafka's tools commit neither metadata nor a leader
	 * epoch, and a queue has no epoch until it has read a record.
	 */
	TOOL,

	/**
	 * A tool that commits a leader epoch or metadata, as Redpanda's {@code rpk} does. Or
	 * an idle queue that does not mark its commits, as up to format version 21.
	 */
	UNKNOWN;

	public static CommitAuthor of(@Nullable OffsetAndMetadata commit) {
		if (commit == null) {
			return TOOL;
		}
		String metadata = commit.metadata();
		if (commit.leaderEpoch().isEmpty() && (metadata.isEmpty() || AckedSetText.isIdleMark(metadata))) {
			return TOOL;
		}
		boolean isReadable = !metadata.isEmpty() && AckedSetText.read(commit.offset(), metadata).isPresent();
		return (isReadable || AckedSetText.isNewer(metadata)) ? QUEUE : UNKNOWN;
	}

}
