package io.queuestarter.internal.control.browse.count;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * Summary of the dead-letter topics of a queue.
 *
 * @param topics summaries in order of topic name; none after an error
 * @param error why they could not be read, or {@code null}
 */
public record SourceOverview(List<TopicOverview> topics, @Nullable QueueException error) {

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
