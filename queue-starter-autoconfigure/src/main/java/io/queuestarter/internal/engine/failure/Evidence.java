package io.queuestarter.internal.engine.failure;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.limit.TimeoutCause;
import io.queuestarter.internal.engine.gate.Scope;

/**
 * What the outcomes of all records show about the service that a failed record calls. The
 * {@link FailureRule} needs it to decide whether the record or the service is at fault.
 *
 * @param state health of the service
 * @param scope the records that share the service: a lane, tenant or circuit key
 * @param timeoutCause why the attempt has timed out, or {@code null} if it has not
 * @param downFor time for which several records have met an outage, and none has
 * succeeded; zero if the queue cannot pause
 * @param keys what is known about failing keys, or {@code null} unless the queue pauses
 * for them and the exception is an ordinary one
 */
public record Evidence(State state, Scope.Kind scope, @Nullable TimeoutCause timeoutCause, Duration downFor,
		@Nullable Keys keys) {

	/** The evidence for a record that a busy service or resource has refused. */
	public static Evidence busyFor(Scope.Kind scope) {
		return new Evidence(State.WELL, scope, null, Duration.ZERO, null);
	}

	/**
	 * The ordinary exceptions of an ordered queue. Both times include outage pauses.
	 *
	 * @param manyFailingFor time for which at least ten keys have failed without a
	 * success, or {@code null} if they are fewer, or the queue cannot pause
	 * @param recordFailingFor time since the record's first such exception
	 */
	public record Keys(@Nullable Duration manyFailingFor, Duration recordFailingFor) {
	}

	/** The health of a service. If several states apply, the first counts. */
	public enum State {

		/**
		 * The record is unreadable, as all of its topic have been, and an outage pause is
		 * in effect or imminent.
		 */
		NOTHING_READABLE,

		/** Its records are in an outage pause. */
		PAUSED,

		/**
		 * Enough records have failed for a pause, but calls that still run may succeed.
		 */
		MAY_PAUSE,

		/** The attempt began before the last outage pause ended. */
		WAS_PAUSED,

		/** Its calls became slower and slower, and now all time out. */
		OVERLOADED,

		/** Nothing indicates a problem of the service. */
		WELL

	}

}
