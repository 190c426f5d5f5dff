package io.queuestarter.internal.control.browse;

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

	/**
	 * Why the topics could not be read.
	 * @return the message, or {@code null}
	 */
	public @Nullable String problem() {
		return (this.error != null) ? this.error.getMessage() : null;
	}

	/**
	 * Whether the figures are partial, and the next overview counts on.
	 * @return {@code false} also after an error
	 */
	public boolean isCounting() {
		return !this.topics.stream().allMatch(TopicOverview::complete);
	}

	/**
	 * Unresolved dead letters in all topics.
	 * @return the number counted so far
	 */
	public long depth() {
		return this.topics.stream().mapToLong(TopicOverview::depth).sum();
	}

	/**
	 * Time of the oldest of them.
	 * @return nothing if there is none
	 */
	public Optional<Instant> oldest() {
		return this.topics.stream()
			.flatMap((topic) -> Stream.ofNullable(topic.oldest()))
			.min(Comparator.naturalOrder());
	}

}
