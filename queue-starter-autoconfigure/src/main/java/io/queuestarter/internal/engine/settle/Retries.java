package io.queuestarter.internal.engine.settle;

import java.time.Duration;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.FailedAttempts;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.RequestState;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * Parks a failed record until its next attempt, and logs why. <em>Thread-safe.</em>
 */
final class Retries {

	private static final Duration MAX_DELAY = Duration.ofDays(1);

	/** After this time, refusals count as failures. */
	static final Duration MOST_BUSY = Duration.ofMinutes(10);

	private static final Duration LEAST_BUSY = Duration.ofMillis(100);

	private static final Duration LONGEST_AFTER_REFUSAL = Duration.ofSeconds(5);

	private final Backoff backoff;

	private final ParkedRecords room;

	private final ConcurrencyLimit pace;

	private final Outcomes outcomes;

	private final TimeSource time;

	private final FailureLog failures;

	Retries(String queue, Backoff backoff, ParkedRecords room, ConcurrencyLimit pace, Outcomes outcomes,
			TimeSource time) {
		this.backoff = backoff;
		this.room = room;
		this.pace = pace;
		this.outcomes = outcomes;
		this.time = time;
		this.failures = new FailureLog(queue, time::nanoTime);
	}

	/**
	 * The failed record of a batch is unknown. No attempt counts until each record has
	 * run alone.
	 */
	void retryAlone(Attempt attempt, String what, Throwable cause) {
		attempt.delivery().failed().countNothing();
		retry(attempt, what, cause);
	}

	/** A busy service or resource says nothing about the record. */
	void retryBusy(Attempt attempt, Throwable cause, long now) {
		FailedAttempts failures = attempt.delivery().failed();
		if (cause instanceof QueueBusyException busy) {
			this.pace.busy(now);
			noteBusy(attempt, cause, true, now);
			retry(attempt, "found its service busy: " + Errors.describe(busy), busy, limited(busy.getDelay()));
		}
		else {
			failures.refused();
			// A full executor refuses hundreds of records before the first one succeeds.
			noteBusy(attempt, cause, !this.pace.refused() && !attempt.isShared(), now);
			long most = Math.min(failures.startOrReadBusyNanos(now), LONGEST_AFTER_REFUSAL.toNanos());
			// At random, or records that were refused together would collide again.
			retry(attempt, "found a resource busy: " + BusyResources.describe(cause), cause,
					LEAST_BUSY.plus(this.backoff.jitter(most)));
		}
	}

	private static void noteBusy(Attempt attempt, Throwable cause, boolean mayPause, long now) {
		FailedAttempts failures = attempt.delivery().failed();
		if (mayPause && failures.isEmpty()) {
			// The queue pauses if one record after the other is refused.
			attempt.circuit().failed(attempt.startedNanos(), now, cause, true);
		}
		failures.add(cause, attempt.circuit().workingNanos(now));
		failures.countNothing();
	}

	private static Duration limited(Duration asked) {
		Duration delay = (asked.compareTo(LEAST_BUSY) > 0) ? asked : LEAST_BUSY;
		return (delay.compareTo(MOST_BUSY) < 0) ? delay : MOST_BUSY;
	}

	void retry(Attempt attempt, String what, Throwable cause) {
		Duration wanted = (cause instanceof QueueRetryException retry) ? retry.getDelay()
				: this.backoff.after(attempt.attempt() - attempt.delivery().history().attempts());
		RequestState request = attempt.request();
		Duration asked = (request != null) ? request.delay() : null;
		if (asked != null && limited(asked).compareTo(wanted) > 0) {
			wanted = limited(asked);
		}
		retry(attempt, what, cause, (wanted.compareTo(MAX_DELAY) < 0) ? wanted : MAX_DELAY);
	}

	void retry(Attempt attempt, String what, Throwable cause, Duration delay) {
		Delivery delivery = attempt.delivery();
		WaitReason reason = (cause instanceof QueueRetryException) ? WaitReason.RETRY_AFTER
				: attempt.circuit().isPaused() ? WaitReason.OUTAGE : WaitReason.RETRY;
		if (delivery.park(DeliveryState.DECIDED, reason,
				(reason == WaitReason.OUTAGE) ? Delivery.NOT_KNOWN : this.time.nanoTime() + delay.toNanos())) {
			this.outcomes.retried();
			if (reason == WaitReason.OUTAGE) {
				this.room.hold(delivery, attempt.circuit());
			}
			else {
				this.room.schedule(delivery, delay);
			}
			if (reason != WaitReason.RETRY_AFTER) {
				this.failures.tell(attempt, what, cause, (reason == WaitReason.OUTAGE)
						? "next attempt when the pause ends" : "next attempt in " + delay.toMillis() + " ms");
			}
		}
		attempt.concluded(AttemptOutcome.RETRIED, cause);
	}

	/** Logs a failure that is not retried here, unless the handler has asked for it. */
	void tell(Attempt attempt, String what, Throwable cause, String next) {
		if (!isWish(cause)) {
			this.failures.tell(attempt, what, cause, next);
		}
	}

	static boolean isWish(Throwable cause) {
		return cause instanceof QueueRetryException || cause instanceof QueueRejectException;
	}

}
