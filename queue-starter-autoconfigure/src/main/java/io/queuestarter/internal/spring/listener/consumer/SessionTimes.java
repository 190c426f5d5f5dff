package io.queuestarter.internal.spring.listener.consumer;

import java.time.Duration;

/**
 * The timers of a consumer's membership in its group.
 *
 * @param timeout time without a heartbeat after which the group removes it
 * @param heartbeat time between two heartbeats, and so until it learns of a rebalance
 */
record SessionTimes(Duration timeout, Duration heartbeat) {

	private static final int HEARTBEATS_PER_TAKEOVER = 16;

	/**
	 * The times that {@code takeover-time} asks for: 8 s gives heartbeats every 500 ms.
	 */
	static SessionTimes ofTakeover(Duration time) {
		return new SessionTimes(time, time.dividedBy(HEARTBEATS_PER_TAKEOVER));
	}

	/**
	 * How long a consumer may be out of contact with its group before the queue stops
	 * starting records. This is a little less than the session timeout: 36.6 s for a
	 * timeout of 45 s and heartbeats every 3 s.
	 */
	Duration longestSilence() {
		long millis = this.timeout.toMillis();
		return Duration.ofMillis(millis - (millis - this.heartbeat.toMillis()) / 5);
	}

}
