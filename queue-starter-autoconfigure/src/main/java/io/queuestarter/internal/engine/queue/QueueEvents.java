package io.queuestarter.internal.engine.queue;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.host.SkippedCopies;

/**
 * Callbacks from the engine of a queue to the control layer, which checks its topics and
 * reads its commands in the background. <em>Called on any thread; must not block</em>,
 * except {@link #copiesToSkip}.
 */
public interface QueueEvents {

	/** The queue starts or was assigned partitions, so it may have new topics. */
	default void topicsChanged() {
	}

	/**
	 * A topic that matches the queue's pattern has delivered its first record that is
	 * meant for this queue.
	 */
	default void firstRecordOf(String source) {
	}

	/**
	 * Finds the copies in side and schedule topics that are skipped when these source
	 * topics start at their end. Only sources for which the group has no commit count.
	 * Waits for the broker.
	 */
	default List<SkippedCopies> copiesToSkip(Set<String> sources) {
		return List.of();
	}

	/**
	 * Reports the commits from which partitions start. A partition without a commit has
	 * no entry, or the value null.
	 */
	default void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
	}

}
