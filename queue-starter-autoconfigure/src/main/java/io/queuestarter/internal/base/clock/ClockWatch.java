package io.queuestarter.internal.base.clock;

/**
 * Notices that the host's clock was set back, so that the queues can replace their Kafka
 * clients. These measure their intervals by the time of day. So until the clock has
 * caught up, they send no heartbeat, make no new connection, and do not return from an
 * empty poll.
 * <p>
 * The writers of reports and of the outbox each have a watch of their own. They must ask
 * it right before they send, because no other thread could free them from a stalled
 * producer. <em>Not thread-safe.</em>
 */
public final class ClockWatch {

	/**
	 * A smaller step back is ignored, because Kafka's clients survive such a short stall.
	 */
	private static final long TOLERANCE_MILLIS = 2_000;

	private final TimeSource time;

	/** The highest time of day since the clock was last set back. */
	private long highestMillis;

	public ClockWatch(TimeSource time) {
		this.time = time;
		this.highestMillis = time.now().toEpochMilli();
	}

	/** Whether the clock was set back since the last call. */
	public boolean wasSetBack() {
		long now = this.time.now().toEpochMilli();
		boolean isBehind = this.highestMillis - now > TOLERANCE_MILLIS;

		this.highestMillis = isBehind ? now : Math.max(this.highestMillis, now);
		return isBehind;
	}

}
