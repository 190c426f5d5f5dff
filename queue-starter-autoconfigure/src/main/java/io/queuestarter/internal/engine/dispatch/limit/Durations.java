package io.queuestarter.internal.engine.dispatch.limit;

/**
 * How long some tasks took. <em>Not thread-safe.</em>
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

	/** The mean in which each task counts as much as it has used its slot. */
	double weightedNanos() {
		return this.squares / this.nanos;
	}

	/** Standard error of the mean, as a part of it. */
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
