package io.queuestarter.internal.engine.dispatch.limit;

/**
 * Running statistics of task durations, by which the concurrency limits judge whether
 * calls have become slower. <em>Not thread-safe.</em>
 */
final class Durations {

	private long count;

	private double sumNanos;

	private double sumOfSquares;

	void add(long duration) {
		double positive = Math.max(1, duration);
		this.count++;
		this.sumNanos += positive;
		this.sumOfSquares += positive * positive;
	}

	long count() {
		return this.count;
	}

	double meanNanos() {
		return this.sumNanos / this.count;
	}

	/**
	 * The mean in which each task is weighted by its own duration. For tasks of 1 ms and
	 * 99 ms, it is 98 ms instead of 50 ms.
	 */
	double weightedNanos() {
		return this.sumOfSquares / this.sumNanos;
	}

	/** Standard error of the mean, divided by the mean. */
	double relativeError() {
		double mean = meanNanos();
		return Math.sqrt(Math.max(0, this.sumOfSquares / this.count - mean * mean) / this.count) / mean;
	}

	void clear() {
		this.count = 0;
		this.sumNanos = 0;
		this.sumOfSquares = 0;
	}

}
