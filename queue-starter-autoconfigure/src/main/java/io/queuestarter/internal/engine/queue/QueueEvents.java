package io.queuestarter.internal.engine.queue;

import java.util.Collection;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * What a queue tells its control. <em>Called on any thread; must not block.</em>
 */
public interface QueueEvents {

	/** The queue starts or was assigned partitions, so it may have new topics. */
	default void topicsChanged() {
	}

	/** A source topic has had its first record. */
	default void firstRecordOf(String source) {
	}

	/** Partitions start from these commits; one without a commit has none, or null. */
	default void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
	}

}
