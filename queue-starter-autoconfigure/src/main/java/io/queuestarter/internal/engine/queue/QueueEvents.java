package io.queuestarter.internal.engine.queue;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.admission.LetterTurn;
import io.queuestarter.internal.engine.consumer.host.ResetPartitions;
import io.queuestarter.internal.engine.consumer.host.SkippedCopies;

/**
 * Callbacks from the engine of a queue to the control layer, which checks its topics and
 * reads its commands in the background. <em>Called on any thread; must not block</em>,
 * except {@link #copiesToSkip} and {@link #skipMergedCopies}.
 */
public interface QueueEvents {

	/**
	 * The queue starts or was assigned partitions, so it may have new topics. The control
	 * layer then reads the commands and checks the topics at once.
	 */
	default void topicsChanged() {
	}

	/**
	 * A topic that matches the queue's pattern has delivered its first record that is
	 * meant for this queue. That proves it to be a real source, so the control layer can
	 * create its side and dead-letter topics.
	 */
	default void firstRecordOf(String source) {
	}

	/**
	 * A consumer asks this when source topics are about to start without a commit. The
	 * answer names the old copies in their side and schedule topics that the consumer
	 * skips. Sources for which the group has a committed offset are left out. Waits for
	 * the broker.
	 * @param skipsBacklog whether the application has asked to skip old records
	 */
	default List<SkippedCopies> copiesToSkip(Set<String> sources, boolean skipsBacklog) {
		return List.of();
	}

	/**
	 * A consumer of an ordered queue calls this before it starts partitions whose offsets
	 * were reset or lost. The control layer skips the merged copies whose originals run
	 * again. Waits for the broker.
	 * @return the commits that it has stored for that
	 */
	default Map<TopicPartition, OffsetAndMetadata> skipMergedCopies(ResetPartitions reset) {
		return Map.of();
	}

	/**
	 * The turn of merged letters has come. The control layer checks whether they are
	 * superseded, and tells their holder.
	 */
	default void checkLetters(List<LetterTurn> turns) {
	}

	/**
	 * A consumer reports the commits from which its new partitions start, before it
	 * overwrites them. So the control layer can examine what earlier consumers of the
	 * group have left. A partition without a commit has no entry, or the value null.
	 */
	default void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
	}

}
