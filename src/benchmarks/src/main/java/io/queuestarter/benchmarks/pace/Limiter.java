package io.queuestarter.benchmarks.pace;

/**
 * A way to limit the number of records in flight of one instance.
 */
interface Limiter {

	/**
	 * A call has ended.
	 * @param startNanos when it started
	 * @param nowNanos current time
	 * @param inFlight number of calls in flight when it ended, including itself
	 * @param succeeded {@code false} if it timed out
	 */
	void ended(long startNanos, long nowNanos, int inFlight, boolean succeeded);

	/**
	 * Called before the first call.
	 * @param share the instance's part of the partitions
	 */
	default void share(double share) {
	}

	/**
	 * Called every 100 ms.
	 * @param clockMillis what the instance's clock shows
	 * @param nowNanos current time
	 */
	default void look(long clockMillis, long nowNanos) {
	}

}
