package io.queuestarter.pairwise;

import java.time.Duration;

import io.queuestarter.internal.engine.consumer.host.SessionPolicy;

/**
 * The session of a simulated consumer, which is always {@link World#SESSION_MILLIS} long.
 */
record FakeSession(boolean isShortened) implements SessionPolicy {

	@Override
	public Duration longestSilence() {
		return Duration.ofMillis(World.SESSION_MILLIS * 4 / 5);
	}

}
