package io.queuestarter.internal.engine.delivery.range;

/**
 * Selects the copies in one partition of a side or schedule topic whose retry delays an
 * operator has ended. The command applies only to the copies that existed when it was
 * given, so later failures wait as usual.
 *
 * @param end end offset of the partition at the time of the command
 * @param latestMillis highest timestamp of those copies; it is needed because a recreated
 * topic reuses offsets
 */
public record RetryCutOff(long end, long latestMillis) {

	/** Covers no copy. */
	public static final RetryCutOff NONE = new RetryCutOff(0, 0);

	public boolean covers(long offset, long timestamp) {
		return offset < this.end && timestamp <= this.latestMillis;
	}

}
