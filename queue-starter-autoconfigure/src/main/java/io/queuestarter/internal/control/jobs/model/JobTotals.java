package io.queuestarter.internal.control.jobs.model;

import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the results of all jobs of this instance since startup. <em>Thread-safe.</em>
 */
public final class JobTotals {

	private final Map<Key, LongAdder> counts = new ConcurrentHashMap<>();

	/** Counter of one result, for use by a job. */
	LongAdder counter(String queue, JobAction action, Result result) {
		return this.counts.computeIfAbsent(new Key(queue, action, result), (key) -> new LongAdder());
	}

	/** Number of dead letters with a given result. */
	public long count(String queue, JobAction action, Result result) {
		LongAdder count = this.counts.get(new Key(queue, action, result));
		return (count != null) ? count.sum() : 0;
	}

	/**
	 * Result of a job for one dead letter.
	 */
	public enum Result {

		/** It was processed, written to a topic or purged. */
		MOVED,

		/** Its handler failed again; a new dead letter replaces it. */
		FAILED_AGAIN,

		/** It matched the filter but stays, for a {@link SkipReason}. */
		SKIPPED,

		/** It could not be moved and stays. */
		FAILED;

		/** The result as a meter tag. */
		public String tag() {
			return name().toLowerCase(Locale.ROOT);
		}

	}

	private record Key(String queue, JobAction action, Result result) {

	}

}
