package io.queuestarter.internal.engine.delivery.range;

/**
 * The copies of one partition whose retry delays an operator has ended.
 *
 * @param end end offset of the partition at the time of the command
 * @param latestMillis bound of their timestamps, because a topic that is created again
 * reuses offsets
 */
public record RetryCutOff(long end, long latestMillis) {

	/** Covers no copy. */
	public static final RetryCutOff NONE = new RetryCutOff(0, 0);

	public boolean covers(long offset, long timestamp) {
		return offset < this.end && timestamp <= this.latestMillis;
	}

}
