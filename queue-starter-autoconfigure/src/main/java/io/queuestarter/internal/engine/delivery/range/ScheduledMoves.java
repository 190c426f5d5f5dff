package io.queuestarter.internal.engine.delivery.range;

/**
 * Remembers whether scheduled records of a partition may still be on their way when they
 * are due. <em>Consumer thread only.</em>
 */
public final class ScheduledMoves {

	/** Usual time through the schedule topic and the side topic. */
	private static final long WAY_MILLIS = 2_000;

	private long lastDue;

	private long followUntil;

	/**
	 * Notes a scheduled record.
	 * @param dueMillis its due time
	 * @param nowMillis current time
	 * @return whether it must leave: it is not due, or would pass one that has left
	 */
	public boolean add(long dueMillis, long nowMillis) {
		if (dueMillis <= nowMillis && dueMillis != this.lastDue) {
			return nowMillis < this.followUntil;
		}
		this.lastDue = dueMillis;
		if (dueMillis < nowMillis + WAY_MILLIS) {
			this.followUntil = nowMillis + WAY_MILLIS;
		}
		return true;
	}

}
