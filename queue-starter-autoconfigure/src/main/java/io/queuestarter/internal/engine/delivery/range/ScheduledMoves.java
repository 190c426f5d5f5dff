package io.queuestarter.internal.engine.delivery.range;

/**
 * Keeps the scheduled records of a partition in order, in an ordered queue. A record that
 * is not due moves to the schedule topic, and needs about two seconds to come back
 * through the side topic. A later record that is already due when it is polled would
 * overtake it, and so must take the same route.
 * <p>
 * For example, a record that is due in 100 ms moves. For the next two seconds, all
 * scheduled records follow it, even those that are due. A record also follows if it has
 * the same due time as the last record that was not due. <em>Consumer thread only.</em>
 */
public final class ScheduledMoves {

	/** Usual time through the schedule topic and the side topic. */
	private static final long ROUND_TRIP_MILLIS = 2_000;

	private long lastDue;

	private long followUntil;

	/**
	 * Notes a scheduled record.
	 * @return whether it must move to the schedule topic, because it is not due or would
	 * overtake a record that has moved
	 */
	public boolean add(long dueMillis, long nowMillis) {
		if (dueMillis <= nowMillis && dueMillis != this.lastDue) {
			return nowMillis < this.followUntil;
		}
		this.lastDue = dueMillis;
		if (dueMillis < nowMillis + ROUND_TRIP_MILLIS) {
			this.followUntil = nowMillis + ROUND_TRIP_MILLIS;
		}
		return true;
	}

}
