package io.queuestarter.internal.engine.consumer.host;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * Remembers the progress of partitions that this instance had to hand over or lost. After
 * a broker outage they are often assigned again, and records settled meanwhile could not
 * be committed. <em>Thread-safe.</em>
 */
public final class PartitionMemory {

	private final Map<TopicPartition, Memory> memories = new ConcurrentHashMap<>();

	/** Partitions that were lost before their first commit. */
	private final Map<TopicPartition, Uncommitted> uncommitted = new ConcurrentHashMap<>();

	/** Saves the progress. A record that is still in flight counts as unsettled. */
	public void remember(OwnedPartition partition, boolean isLost) {
		this.uncommitted.remove(partition.id());
		this.memories.put(partition.id(),
				new Memory(partition.commits(), partition.ranges().progress(), partition.life(), isLost));
	}

	/**
	 * Saves the progress of a lost partition.
	 * @param topic identity of its topic, which stands in for a commit that it does not
	 * have yet
	 */
	public void rememberLost(OwnedPartition partition, String topic) {
		remember(partition, true);
		if (partition.committedOffset() < 0 && partition.ranges().watermark() >= 0) {
			this.uncommitted.put(partition.id(),
					new Uncommitted(partition.ranges().progress(), topic, partition.life()));
		}
	}

	/**
	 * Returns it once. Use it only if the broker still has no commit, and the topic is
	 * the same.
	 */
	public @Nullable Uncommitted takeUncommitted(TopicPartition partition) {
		return this.uncommitted.remove(partition);
	}

	/**
	 * Returns the remembered progress, or null. It is valid only if the broker still
	 * holds the last commit of this instance. Otherwise another member processed records,
	 * or the offset was reset.
	 */
	public @Nullable Progress recall(TopicPartition partition, OffsetAndMetadata committed, int life) {
		Memory memory = this.memories.get(partition);
		if (memory == null || memory.life != life
				|| !memory.commits.contains(OwnedPartition.fingerprintOf(committed))) {
			return null;
		}
		Progress progress = memory.progress.from(committed.offset());
		// An owner that crashed at once may have left the same commit as an earlier one.
		return memory.isLost ? progress
				: new Progress(progress.watermark(), progress.above(), progress.leaderEpoch(),
						AckedSetText.read(committed.offset(), committed.metadata())
							.map(AckedSetText::mark)
							.orElse(CrashMark.NONE));
	}

	/**
	 * A partition that was lost before its first commit.
	 *
	 * @param progress its progress at that time
	 * @param topic identity of its topic
	 * @param life number of the topic's life
	 */
	public record Uncommitted(Progress progress, String topic, int life) {
	}

	/**
	 * Progress of one partition.
	 *
	 * @param commits marks of the commits that the broker may hold
	 * @param progress progress when it was handed over
	 * @param life number of the topic's life
	 * @param isLost whether no last commit was possible
	 */
	private record Memory(Set<Long> commits, Progress progress, int life, boolean isLost) {

	}

}
