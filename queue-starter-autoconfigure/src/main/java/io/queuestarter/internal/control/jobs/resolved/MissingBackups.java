package io.queuestarter.internal.control.jobs.resolved;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedBackup;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.lock.JobLock;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * Writes the {@link ResolvedBackup} of letters whose job has not done so, because it was
 * killed, or ran in an earlier release.
 */
public final class MissingBackups {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private MissingBackups() {
	}

	/** Checks one partition. Waits for the broker if it has resolved letters. */
	public static void write(LetterSource source, TopicPartition partition, LetterLog log) {
		OffsetRanges resolved = log.resolved().within(log.span());
		PartitionStamp stamp = PartitionStamp.of(TopicState.identity(log.topicId(), partition.topic()),
				partition.partition());
		if (resolved.isEmpty() || isListed(source, partition, stamp, log.span(), resolved) || JobLock
			.owner(source.cluster().groups().withDenialBackoff(), Resolved.group(source.group()), null) != null) {
			return;
		}
		// A job may have ended since the log was read.
		LogSpan current = Objects.requireNonNull(source.cluster().topics().spans(List.of(partition)).get(partition));
		if (!isListed(source, partition, stamp, current, resolved)) {
			try (NoteStore notes = new NoteStore(source)) {
				notes.send(partition, ResolvedBackup.notes(source.group(), partition, stamp, resolved));
			}
		}
	}

	/**
	 * A note lies behind all that it lists, and may itself be the last resolved offset.
	 */
	private static boolean isListed(LetterSource source, TopicPartition partition, PartitionStamp stamp, LogSpan span,
			OffsetRanges resolved) {
		OffsetRanges listed = ResolvedBackup.of(source)
			.listed(source, partition, stamp, span, resolved.end() - 1, TIMEOUT);
		return OffsetRanges.union(List.of(listed, resolved.between(span.start(), span.end()))).equals(listed);
	}

}
