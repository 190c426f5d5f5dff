package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Detects a topic pattern that matches more and more topics, each of which adds
 * partitions to the consumers. The topics are counted once an hour. It is a problem if a
 * day has added at least ten, in at least three different hours. <em>Not
 * thread-safe.</em>
 */
final class TopicGrowth {

	private static final Duration INTERVAL = Duration.ofHours(1);

	/** This many hourly counts span a day. */
	private static final int COUNTS = 25;

	/** New topics within a day that are too many. */
	private static final long NEW_TOPICS = 10;

	/**
	 * Minimum number of hours with new topics, because a deployment adds its topics
	 * within one or two.
	 */
	private static final int MIN_GROWING_HOURS = 3;

	private final String pattern;

	private final Deque<Long> counts = new ArrayDeque<>();

	private Instant due = Instant.MIN;

	TopicGrowth(String pattern) {
		this.pattern = pattern;
	}

	boolean isDue(Instant now) {
		return !now.isBefore(this.due);
	}

	void add(long topics, Instant now) {
		this.due = now.plus(INTERVAL);
		this.counts.add(topics);
		if (this.counts.size() > COUNTS) {
			this.counts.remove();
		}
	}

	/** Describes the growth if it is a problem. */
	Optional<String> problem() {
		if (this.counts.isEmpty()) {
			return Optional.empty();
		}
		long first = this.counts.getFirst();
		long last = this.counts.getLast();
		long highest = first;
		int hours = 0;
		for (long count : this.counts) {
			if (count > highest) {
				highest = count;
				hours++;
			}
		}
		return (last - first < NEW_TOPICS || hours < MIN_GROWING_HOURS) ? Optional.empty()
				: Optional
					.of("pattern '" + this.pattern + "' matches " + last + " topics, " + (last - first) + " more than "
							+ (this.counts.size() - 1) + " hours ago, and each adds partitions to the consumers; use a "
							+ "fixed number of topics, or delete old ones");
	}

}
