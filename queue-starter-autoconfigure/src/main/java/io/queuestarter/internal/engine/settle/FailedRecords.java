package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.FailedAttempts;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.RequestState;
import io.queuestarter.internal.engine.delivery.attempt.SharedCall;
import io.queuestarter.internal.engine.failure.AttemptFailure;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.internal.engine.failure.FailureClassifier;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * Carries out the decision about a failed record: parks it in memory until its next
 * attempt, or dead-letters it, and logs that. In each method, {@code description} is the
 * log text for the failure, such as "timed out". <em>Thread-safe.</em>
 *
 * @param backoff the usual retry delays
 * @param budget lengthens them while many retries fail
 * @param parkedRecords holds records until their next attempt
 * @param interventions writes copies
 * @param routes has the dead-letter topic
 * @param outcomes counts retries
 */
record FailedRecords(Backoff backoff, RetryBudget budget, ParkedRecords parkedRecords,
		RecordInterventions interventions, Routes routes, Outcomes outcomes, FailureLog log, TimeSource time) {

	private static final Duration LONGEST_DELAY = Duration.ofDays(1);

	private static final Duration SHORTEST_AFTER_REFUSAL = Duration.ofMillis(100);

	/** Retries without a delay would take a processor for as long as a key is held. */
	private static final Duration SHORTEST_WHILE_HELD = Duration.ofMillis(100);

	private static final Duration LONGEST_FOR_RESOURCE = Duration.ofSeconds(5);

	boolean canDeadLetter(Attempt attempt) {
		return this.routes.deadLetter(attempt.delivery()) != null;
	}

	/** Retries a record that has no dead-letter topic to go to. */
	void keep(Attempt attempt, AttemptFailure failure, String description) {
		retry(attempt, failure, description + " and has no dead-letter topic");
	}

	/** Dead-letters a record for which {@link #canDeadLetter} holds. */
	void deadLetter(Attempt attempt, AttemptFailure failure, int attempts, String description) {
		Destination destination = Objects.requireNonNull(this.routes.deadLetter(attempt.delivery()));
		if (attempt.delivery().state() == DeliveryState.DECIDING) {
			logFailure(attempt, failure, description, "it will be dead-lettered to '" + destination.topic() + "'");
			// The message of a handler's own exception is stored unchanged.
			String cure = attempt.isCalled() ? null : cureOf(attempt, failure).orElse(null);
			this.interventions.publish(attempt.delivery(), destination,
					new Failure(failure.reason(), attempts, failure.error(), null, cure));
		}
		attempt.trace().concluded(AttemptOutcome.NACKED, failure.error());
		// In an outage pause, an unreadable record has not tested the service, so
		// another record does.
		if (failure.kind() == Kind.UNREADABLE) {
			this.parkedRecords.limits().outages().tryAnother(attempt.outagePause());
		}
	}

	/**
	 * Cause and cure of a failure, if it comes from a known mistake in the configuration.
	 */
	static Optional<String> cureOf(Attempt attempt, AttemptFailure failure) {
		try {
			return attempt.trace().diagnosis().cures().apply(attempt, Failures.chain(failure.error()));
		}
		catch (RuntimeException | LinkageError ex) {
			// The attempt is claimed, so its record must be retried or dead-lettered.
			return Optional.empty();
		}
	}

	void retry(Attempt attempt, AttemptFailure failure, String description) {
		Duration delay = delayOf(attempt, failure);
		// Throttling lowers the limit instead. Without a side topic, a record that waits
		// long may be dead-lettered to free its partition.
		boolean hasBudget = failure.kind() == Kind.OUTAGE && !failure.isThrottled()
				&& this.routes.sideTopics().areConfigured();
		delay = hasBudget ? withinBudget(delay, attempt) : delay;
		SharedCall call = attempt.sharedCall();
		if (call != null && attempt.delivery().failedAttempts().membership().shares()) {
			delay = call.delay(failure.delay(), delay, this.time.nanoTime());
		}
		retryAfter(delay, attempt, failure, description);
		if (failure.kind() == Kind.DELAYED) {
			this.interventions.storeLongDelay(attempt);
		}
	}

	private Duration withinBudget(Duration delay, Attempt failed) {
		long now = this.time.nanoTime();
		if (failed.attempt() > 1) {
			this.budget.retryFailed(now);
		}
		long spread = Math.min(this.budget.spreadNanos(now), this.backoff.maxNanos());
		return (spread > delay.toNanos()) ? delay.plus(this.backoff.jitter(spread - delay.toNanos())) : delay;
	}

	/**
	 * The delay before the next attempt: what the handler has asked for, or else the
	 * backoff, and at most a day. The endpoint of a push queue can ask for a longer
	 * delay.
	 * <p>
	 * Refusals have their own bounds. A busy service chooses the delay, from 100 ms to
	 * ten minutes. If it names none, and after a busy resource such as a full executor,
	 * it is 100 ms plus a random part of the time since the record's first refusal, which
	 * adds at most 5 s.
	 */
	Duration delayOf(Attempt attempt, AttemptFailure failure) {
		Duration asked = failure.delay();
		if (failure.kind() == Kind.SERVICE_BUSY && asked != null) {
			return withinBusyLimits(asked);
		}
		if (failure.isRefusal()) {
			// The delay is random, or records that were refused together would collide
			// again.
			long refusedNanos = attempt.delivery().failedAttempts().nanosSinceFirstRefusal(this.time.nanoTime());
			return SHORTEST_AFTER_REFUSAL
				.plus(this.backoff.jitter(Math.min(refusedNanos, LONGEST_FOR_RESOURCE.toNanos())));
		}
		Duration usual = (asked != null) ? asked : this.backoff.after(failuresOf(attempt));
		RequestState request = attempt.request();
		Duration ofEndpoint = (request != null) ? request.delay() : null;
		Duration shortest = attempt.delivery().failedAttempts().isHeld() ? SHORTEST_WHILE_HELD : Duration.ZERO;
		return within(usual, (ofEndpoint != null) ? withinBusyLimits(ofEndpoint) : shortest, LONGEST_DELAY);
	}

	/**
	 * The failures by which the delay grows. Those that were counted before a move are
	 * included, or each move would bring a new burst of quick retries.
	 */
	private static int failuresOf(Attempt attempt) {
		FailedAttempts counted = attempt.delivery().failedAttempts();
		return Math.max(attempt.attempt() - attempt.delivery().polled().history().attempts(),
				Math.max(counted.faults() + counted.outages(), counted.membership().outages()));
	}

	static Duration withinBusyLimits(Duration asked) {
		return within(asked, SHORTEST_AFTER_REFUSAL, FailureClassifier.LONGEST_BUSY);
	}

	private static Duration within(Duration delay, Duration min, Duration max) {
		return (delay.compareTo(min) < 0) ? min : Collections.min(List.of(delay, max));
	}

	/**
	 * Parks the record for a delay. In an outage pause it waits for the end of the pause
	 * instead, unless the handler has asked for the delay.
	 */
	void retryAfter(Duration delay, Attempt attempt, AttemptFailure failure, String description) {
		Delivery delivery = attempt.delivery();
		delivery.failedAttempts().ended(this.time.nanoTime());
		WaitReason reason = (failure.kind() == Kind.DELAYED) ? WaitReason.RETRY_AFTER
				: attempt.outagePause().isPaused() ? WaitReason.OUTAGE : WaitReason.RETRY;
		if (delivery.park(DeliveryState.DECIDING, reason,
				(reason == WaitReason.OUTAGE) ? Delivery.NOT_KNOWN : this.time.nanoTime() + delay.toNanos())) {
			this.outcomes.retried();
			if (failure.kind() == Kind.TIMEOUT) {
				this.parkedRecords.limits().hanging().timedOut(delivery);
			}
			if (reason == WaitReason.OUTAGE) {
				// From here on, the gate keeps it from starting.
				this.parkedRecords.dispatch(delivery);
			}
			else {
				this.parkedRecords.schedule(delivery, delay);
			}
			if (reason != WaitReason.RETRY_AFTER) {
				this.log.logFailure(attempt, description, failure.error(), (reason == WaitReason.OUTAGE)
						? "next attempt when the pause ends" : "next attempt in " + delay.toMillis() + " ms");
			}
		}
		attempt.trace().concluded(AttemptOutcome.RETRIED, failure.error());
	}

	/**
	 * Logs a failure that is not retried here, unless the handler has rejected the record
	 * or asked for a delay.
	 */
	void logFailure(Attempt attempt, AttemptFailure failure, String description, String nextStep) {
		if (!failure.isChosenByHandler()) {
			this.log.logFailure(attempt, description, failure.error(), nextStep);
		}
	}

}
