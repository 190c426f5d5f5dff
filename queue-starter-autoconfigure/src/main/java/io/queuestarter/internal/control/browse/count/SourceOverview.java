package io.queuestarter.internal.control.browse.count;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.control.browse.resolved.LetterLog;

/**
 * Summary of the dead-letter topics of a queue.
 *
 * @param topics summaries in order of topic name; none after an error
 * @param partitions the partitions of these topics
 * @param error why they could not be read, or {@code null}
 */
public record SourceOverview(List<TopicOverview> topics, Map<TopicPartition, PartitionOverview> partitions,
		@Nullable QueueException error) {

	static SourceOverview failed(QueueException error) {
		return new SourceOverview(List.of(), Map.of(), error);
	}

	/** The state of one of the {@link #partitions()} at the time of the count. */
	public LetterLog logOf(TopicPartition partition) {
		return Objects.requireNonNull(this.partitions.get(partition)).log();
	}

	/** The highest {@link PartitionOverview#bytesFromOldest()} in a topic. */
	public long bytesFromOldest(String topic) {
		return this.partitions.entrySet()
			.stream()
			.filter((partition) -> partition.getKey().topic().equals(topic))
			.mapToLong((partition) -> partition.getValue().bytesFromOldest())
			.max()
			.orElse(0);
	}

	/** Why the topics could not be read, or {@code null}. */
	public @Nullable String problem() {
		return (this.error != null) ? this.error.getMessage() : null;
	}

	/**
	 * Whether the count is still incomplete, so that the next overview continues it.
	 * After an error, this is {@code false}.
	 */
	public boolean isCounting() {
		return !this.topics.stream().allMatch(TopicOverview::complete);
	}

	/** Number of unresolved dead letters in all topics, as far as they are counted. */
	public long depth() {
		return this.topics.stream().mapToLong(TopicOverview::depth).sum();
	}

	/** Timestamp of the oldest unresolved dead letter, if there is any. */
	public Optional<Instant> oldest() {
		return this.topics.stream()
			.flatMap((topic) -> Stream.ofNullable(topic.oldest()))
			.min(Comparator.naturalOrder());
	}

}
