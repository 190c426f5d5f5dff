package io.queuestarter.internal.engine.outage;

/**
 * A clock that follows another clock, but stops during pauses. After 60 s with a pause of
 * 20 s, it has advanced by 40 s. So a pause does not count as time in which a record has
 * been failing. <em>Immutable.</em>
 *
 * @param isStopped whether it is stopped now
 * @param changedNanos when it was last stopped or started, on the other clock
 * @param skippedNanos total duration of the pauses that have ended
 */
record Stopwatch(boolean isStopped, long changedNanos, long skippedNanos) {

	/** Its time when the other clock shows {@code nowNanos}. */
	long at(long nowNanos) {
		return (this.isStopped ? this.changedNanos : nowNanos) - this.skippedNanos;
	}

	/** Returns a copy that is stopped, or that runs, from {@code nowNanos} on. */
	Stopwatch stopped(boolean stops, long nowNanos) {
		return new Stopwatch(stops, nowNanos, nowNanos - at(nowNanos));
	}

}
