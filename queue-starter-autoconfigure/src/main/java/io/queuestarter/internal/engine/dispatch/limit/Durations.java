package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Running statistics of task durations, by which the concurrency limits judge whether
 * calls have become slower. <em>Not thread-safe.</em>
 */
final class Durations {

	private long count;

	private double nanos;

	private double squares;

	void add(long duration) {
		double positive = Math.max(1, duration);
		this.count++;
		this.nanos += positive;
		this.squares += positive * positive;
	}

	long count() {
		return this.count;
	}

	double meanNanos() {
		return this.nanos / this.count;
	}

	/**
	 * The mean in which each task is weighted by its own duration. For tasks of 1 ms and
	 * 99 ms, it is 98 ms instead of 50 ms.
	 */
	double weightedNanos() {
		return this.squares / this.nanos;
	}

	/** Standard error of the mean, divided by the mean. */
	double error() {
		double mean = meanNanos();
		return Math.sqrt(Math.max(0, this.squares / this.count - mean * mean) / this.count) / mean;
	}

	void clear() {
		this.count = 0;
		this.nanos = 0;
		this.squares = 0;
	}

}
