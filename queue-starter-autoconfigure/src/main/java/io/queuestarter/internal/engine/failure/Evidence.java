package io.queuestarter.internal.engine.failure;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.limit.TimeoutCause;
import io.queuestarter.internal.engine.outage.Scope;

/**
 * What the outcomes of all records say about the service that a failed record calls.
 *
 * @param state how the service is
 * @param scope whose service it is
 * @param timeoutCause why the attempt has timed out, or {@code null} if it has not
 * @param downFor time for which several records have met an outage, and none has
 * succeeded; zero if the queue cannot pause
 * @param hangingKeys keys of an ordered queue that got no answer since the last success;
 * zero if the queue cannot pause
 */
public record Evidence(State state, Scope scope, @Nullable TimeoutCause timeoutCause, Duration downFor,
		int hangingKeys) {

	/** The evidence for a refusal. */
	public static Evidence busyFor(Scope scope) {
		return new Evidence(State.WELL, scope, null, Duration.ZERO, 0);
	}

	/** How a service is. If several apply, the first counts. */
	public enum State {

		/** Its records are in an outage pause. */
		PAUSED,

		/** The attempt began before the last outage pause ended. */
		WAS_PAUSED,

		/** Its calls became slower and slower, and now all time out. */
		OVERLOADED,

		/** Many of its records time out, although others succeed. */
		HANGS_FOR_SOME,

		/** None of these. */
		WELL

	}

}
