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
 * Remembers the progress of partitions that were revoked from this instance, or that it
 * lost. After a broker outage, they are often assigned to it again. Records that were
 * settled but could not be committed then need not run a second time.
 * <em>Thread-safe.</em>
 */
public final class PartitionMemory {

	private final Map<TopicPartition, Memory> memories = new ConcurrentHashMap<>();

	/** Partitions that were lost before their first commit. */
	private final Map<TopicPartition, Uncommitted> uncommitted = new ConcurrentHashMap<>();

	/**
	 * Saves the progress. A record that is still in flight counts as unsettled. Progress
	 * with provisional skips is never recalled: another owner may meanwhile have read the
	 * copies of a record in the other order, and skipped the other one.
	 */
	public void remember(OwnedPartition partition, boolean isLost) {
		this.uncommitted.remove(partition.id());
		Set<Long> commits = partition.ranges().hasProvisionalSkips() ? Set.of() : partition.commitFingerprints();
		this.memories.put(partition.id(), new Memory(commits, partition.ranges().progress(),
				partition.ranges().topicId(), partition.incarnation(), isLost));
	}

	/** Saves the progress of a lost partition, also if it has no commit yet. */
	public void rememberLost(OwnedPartition partition) {
		remember(partition, true);
		if (partition.committedOffset() < 0 && partition.ranges().watermark() >= 0
				&& !partition.ranges().hasProvisionalSkips()) {
			this.uncommitted.put(partition.id(), new Uncommitted(partition.ranges().progress(),
					partition.ranges().topicId(), partition.incarnation()));
		}
	}

	/**
	 * Removes and returns the progress of a partition that was lost before its first
	 * commit. Use it only if the broker still has no commit, and the topic is the same.
	 */
	public @Nullable Uncommitted takeUncommitted(TopicPartition partition) {
		return this.uncommitted.remove(partition);
	}

	/**
	 * Returns the remembered progress, or null. It is valid only if the broker still
	 * holds the last commit of this instance. Otherwise another member processed records,
	 * or the offset was reset.
	 */
	public @Nullable Progress recall(TopicPartition partition, OffsetAndMetadata committed, int incarnation) {
		Memory memory = this.memories.get(partition);
		if (memory == null || memory.incarnation != incarnation
				|| !memory.commits.contains(OwnedPartition.fingerprintOf(committed))) {
			return null;
		}
		Progress progress = memory.progress.rewoundTo(committed.offset());
		// After a revocation, the crash mark is read from the commit. Another owner may
		// have crashed at once, and left a commit that equals an earlier commit of this
		// instance.
		return memory.isLost ? progress
				: new Progress(progress.watermark(), progress.above(), progress.leaderEpoch(),
						AckedSetText.read(committed.offset(), committed.metadata())
							.map(AckedSetText::mark)
							.orElse(CrashMark.NONE));
	}

	/** Forgets a partition's progress, so that only its commit counts. */
	void forget(TopicPartition partition) {
		this.uncommitted.remove(partition);
		this.memories.computeIfPresent(partition,
				(key, known) -> new Memory(Set.of(), known.progress, known.topicId, known.incarnation, known.isLost));
	}

	/** Whether this instance lost the partition when it last owned it. */
	public boolean wasLost(TopicPartition partition) {
		Memory memory = this.memories.get(partition);
		return memory != null && memory.isLost;
	}

	/**
	 * Forgets a partition's progress unless it was made in the topic with this short id.
	 */
	public void forgetUnlessFrom(TopicPartition partition, String topicId) {
		this.memories.computeIfPresent(partition, (key, memory) -> memory.topicId.equals(topicId) ? memory : null);
	}

	/**
	 * A partition that was lost before its first commit.
	 *
	 * @param progress its progress at that time
	 * @param incarnation how often the topic had been recreated
	 */
	public record Uncommitted(Progress progress, String topicId, int incarnation) {
	}

	/**
	 * Progress of one partition.
	 *
	 * @param commits fingerprints of the commits that the broker may hold
	 * @param progress progress when the partition was revoked or lost
	 * @param topicId short id of the topic from which the records were polled
	 * @param incarnation how often the topic had been recreated
	 * @param isLost whether no last commit was possible
	 */
	private record Memory(Set<Long> commits, Progress progress, String topicId, int incarnation, boolean isLost) {

	}

}
