package io.queuestarter.internal.engine.delivery;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * How far a {@link Delivery} has come through the application's filters and interceptors.
 * An adopted listener is a plain {@code @KafkaListener} method that runs as a queue.
 * <em>Thread-safe.</em>
 */
public final class FilterMarks {

	/** Volatile; whether the filter and interceptors have accepted the record once. */
	private volatile boolean hasPassedFilters;

	/** Volatile; the oldest attempt that may be waiting for their answer. */
	private volatile @Nullable Attempt inFilters;

	/**
	 * Volatile; whether the record has passed all filters and interceptors. Those of an
	 * adopted listener's container run after those of the queue.
	 */
	private volatile boolean hasReachedListener;

	/** Notes that the filter and interceptors have accepted the record. */
	public void markPassedFilters() {
		this.hasPassedFilters = true;
		this.inFilters = null;
	}

	/** Notes that an attempt passes the record to the filter and interceptors. */
	public void enterFilters(Attempt attempt) {
		if (!this.hasPassedFilters && !isInFiltersBeside(attempt)) {
			this.inFilters = attempt;
		}
	}

	/** Whether an earlier attempt, which has ended, still waits for their answer. */
	public boolean isInFiltersBeside(Attempt attempt) {
		Attempt earlier = this.inFilters;
		return earlier != null && earlier != attempt && !earlier.cancellation().hasLeft();
	}

	/**
	 * Whether the filter and interceptors have accepted the record in any attempt. They
	 * must not drop its retries then.
	 */
	public boolean hasPassedFilters() {
		return this.hasPassedFilters;
	}

	/** Notes that the record has passed the last filter or interceptor. */
	public void markReachedListener() {
		this.hasReachedListener = true;
	}

	public boolean hasReachedListener() {
		return this.hasReachedListener;
	}

}
