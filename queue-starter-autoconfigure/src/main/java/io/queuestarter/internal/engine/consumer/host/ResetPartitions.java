package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Source partitions that a consumer is about to start, and whose offsets may have been
 * reset or lost. <em>Consumer thread only.</em>
 *
 * @param commits their commits, as far as they have any
 * @param consumer their owner
 * @param isStarted whether that consumer already reads a side partition, and so would
 * overwrite a commit for it
 * @param memory has what this instance has settled without committing it
 * @param limit the length that their metadata may have
 */
public record ResetPartitions(List<TopicPartition> sources, Map<TopicPartition, OffsetAndMetadata> commits,
		Consumer<?, ?> consumer, Predicate<TopicPartition> isStarted, PartitionMemory memory, MetadataLimit limit) {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	/** Whether any of them has a commit, so that this is not the group's first start. */
	public boolean hasCommits() {
		return this.sources.stream().anyMatch((source) -> this.commits.get(source) != null);
	}

	/** The offset from which all records of a source partition will run. */
	public long startOf(TopicPartition source) {
		OffsetAndMetadata commit = this.commits.get(source);
		return (commit != null) ? commit.offset() : this.consumer.position(source, TIMEOUT);
	}

	/**
	 * Stores commits that skip copies, as a member of the group, so that a former owner
	 * cannot. Their originals must then run, even if this instance has settled them.
	 */
	public void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
		this.sources.forEach(this.memory::forget);
		this.limit.commitSync(this.consumer, offsets, TIMEOUT);
	}

}
