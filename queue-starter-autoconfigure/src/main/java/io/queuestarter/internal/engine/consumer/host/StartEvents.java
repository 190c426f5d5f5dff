package io.queuestarter.internal.engine.consumer.host;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * What a consumer tells and asks the control layer before it starts partitions.
 * <em>Thread-safe.</em>
 */
public interface StartEvents {

	/**
	 * A consumer reports the commits from which its new partitions start, before it
	 * overwrites them. So the control layer can examine what earlier consumers of the
	 * group have left. A partition without a commit has no entry, or the value null.
	 */
	default void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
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

}
