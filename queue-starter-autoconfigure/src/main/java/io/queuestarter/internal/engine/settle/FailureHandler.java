package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.BatchMembership;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.FailedAttempts;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.RequestState;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.AttemptFailure;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.internal.engine.failure.Decision;
import io.queuestarter.internal.engine.failure.Decision.Action;
import io.queuestarter.internal.engine.failure.Decision.Count;
import io.queuestarter.internal.engine.failure.Evidence;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.RecordHistory;
import io.queuestarter.internal.engine.gate.Scope;

/**
 * Takes a failed attempt through four steps: classify the error, collect evidence on the
 * health of the service, decide, and apply the decision. The record is then retried or
 * dead-lettered, and a limit may fall or an outage pause start. The caller must have
 * claimed the attempt, so that no other outcome can be applied. <em>Thread-safe; never
 * blocks.</em>
 *
 * @param rule classifies and decides
 * @param health collects the evidence from the outcomes of all records
 * @param concurrencyLimit falls after timeouts
 * @param refusals has the limits that fall when a busy service refuses records
 * @param failedRecords retries and dead-letters
 * @param listenerDecisions takes over if the error handler of an adopted
 * {@code @KafkaListener} decides about failures
 * @param ofTenants keeps the last failure of each tenant
 */
record FailureHandler(FailureRule rule, ServiceHealth health, ConcurrencyLimit concurrencyLimit, Refusals refusals,
		FailedRecords failedRecords, ListenerDecisions listenerDecisions, TenantFailures ofTenants, TimeSource time) {

	/**
	 * Handles an exception.
	 * @param isOfBatch whether a batch has failed without naming a record
	 */
	void threw(Attempt attempt, Throwable error, boolean isOfBatch) {
		long now = this.time.nanoTime();
		RecordHistory history = historyOf(attempt, isOfBatch, now);
		AttemptFailure failure = this.rule.classifier().classify(error, attempt.isCalled(), history);
		failure = this.health.throttling().check(attempt, failure, now);
		// Smaller batches would only bring more calls to a service that gets too many.
		boolean isRefusal = failure.isThrottled() && attempt.isInSharedCall() && repeatsBatches()
				&& !history.isRefusedTooLong();
		handle(attempt, isRefusal ? failure.asRefusal() : failure, history, now);
	}

	/** Handles a record that its batch has not reached. */
	void notReached(Attempt attempt) {
		FailedAttempts failures = attempt.delivery().failedAttempts();
		failures.excludeLastAttempt();
		if (repeatsBatches()) {
			failures.membership().notAtFault();
		}
	}

	/** The error handler of an adopted listener repeats its batches by itself. */
	private boolean repeatsBatches() {
		return this.health.hasBatches() && !this.listenerDecisions.decidesFailures();
	}

	private static void noteInMembership(Attempt attempt, AttemptFailure failure) {
		BatchMembership membership = attempt.delivery().failedAttempts().membership();
		if (failure.isRefusal() || (failure.isThrottled() && !attempt.isInSharedCall())) {
			membership.notAtFault();
		}
		else if (failure.kind() == Kind.OUTAGE) {
			// After a client's timeout, the batch may just be too large.
			membership.metOutage(attempt.isInSharedCall() && !failure.isAnyTimeout());
		}
		else {
			membership.mayBeAtFault();
		}
	}

	/**
	 * Handles a timeout.
	 * @param isUnsent whether a push request was still waiting to be sent
	 */
	void timedOut(Attempt attempt, TimeoutException timeout, boolean isUnsent) {
		long now = this.time.nanoTime();
		RecordHistory history = historyOf(attempt, attempt.isInSharedCall(), now);
		handle(attempt, this.rule.classifier().classifyTimeout(timeout, isUnsent, history), history, now);
	}

	private RecordHistory historyOf(Attempt attempt, boolean isOfBatch, long nowNanos) {
		attempt.delivery().waits().endWait(attempt.clock().startedNanos(), this.time);
		FailedAttempts failures = attempt.delivery().failedAttempts();
		long beforeMove = isOfBatch ? 0 : failingNanosBeforeMove(attempt, nowNanos);
		long failing = failures.isEmpty() ? beforeMove : attempt.workingNanos(nowNanos) - failures.firstNanos();
		return new RecordHistory(failures.faults(), failures.outages(), Duration.ofNanos(failing),
				Duration.ofNanos(failures.nanosSinceFirstRefusal(nowNanos)),
				attempt.delivery().range().role().isMerge(), isOfBatch);
	}

	/** Time that a record from a side topic has already been failing, without pauses. */
	private long failingNanosBeforeMove(Attempt attempt, long nowNanos) {
		Delivery delivery = attempt.delivery();
		long age = delivery.failedAttempts()
			.storedAgeMillis(this.time.brokerNow().toEpochMilli(), delivery.polled().timestamp());
		return (delivery.polled().history().attempts() > 0)
				? attempt.circuit()
					.withoutPauses(delivery.tenantOrNull(), TimeUnit.MILLISECONDS.toNanos(Math.max(0, age)), nowNanos)
				: 0;
	}

	private void handle(Attempt attempt, AttemptFailure failure, RecordHistory history, long nowNanos) {
		// A requested delay is no failure, and a batch may have failed for another
		// tenant.
		if (failure.kind() != Kind.DELAYED && (failure.isRefusal() || !history.isInFailedBatch())) {
			this.ofTenants.add(attempt.delivery(), failure.error(), nowNanos);
		}
		// If the listener's error handler decides about failures, the queue must not
		// dead-letter a failure that this handler has not seen, such as a timeout.
		if (this.listenerDecisions.decidesFailures() && !failure.isRefusal() && !history.isMerged()
				&& !history.isInFailedBatch()) {
			this.listenerDecisions.retryWithoutEnd(attempt, failure);
			return;
		}
		attempt.delivery().failedAttempts().held(this.rule.isHeld(history));
		if (repeatsBatches()) {
			noteInMembership(attempt, failure);
		}
		Evidence evidence = this.health.failed(attempt, failure, history, repeatsBatches(), nowNanos);
		Decision decision = this.rule.decide(failure, history, evidence, this.failedRecords.canDeadLetter(attempt));

		boolean isFirstRefusal = !attempt.delivery().failedAttempts().wasRefused()
				&& attempt.delivery().polled().history().attempts() == 0;
		addToRecord(attempt, failure, history, decision, nowNanos);
		Duration asked = delayOfService(attempt, failure);
		if (asked != null && asked.isPositive()) {
			holdOthers(attempt, failure, evidence.scope(), FailedRecords.withinBusyLimits(asked), isFirstRefusal);
		}
		if (decision.lowersLimit()) {
			lowerLimit(attempt, failure, evidence, nowNanos);
		}
		if (decision.action() == Action.PAUSE) {
			attempt.circuit().pauseOfAll().pause(failure.error());
		}
		String description = describe(attempt, failure, history)
				+ FailedRecords.cureOf(attempt, failure).map(". "::concat).orElse("");
		if ((decision.action() == Action.DEAD_LETTER || decision.action() == Action.KEEP) && !history.isMerged()) {
			this.health.givenUp(attempt, failure);
		}
		switch (decision.action()) {
			case RETRY, PAUSE -> this.failedRecords.retry(attempt, failure, description);
			case DEAD_LETTER -> this.failedRecords.deadLetter(attempt, failure, attempt.attempt(), description);
			case KEEP -> this.failedRecords.keep(attempt, failure, description);
		}
	}

	/** Lets other records wait for the delay that a service has asked for. */
	private void holdOthers(Attempt attempt, AttemptFailure failure, Scope.Kind concerned, Duration delay,
			boolean isFirst) {
		if (this.refusals.hasTenants()) {
			this.refusals.holdTenant(attempt, concerned, delay, this.time.nanoTime());
		}
		else if (!repeatsBatches() || !this.health.isAmongFirstFailedBatches(attempt)) {
			attempt.circuit().refused(failure.error(), isFirst, delay, this.health.trafficOf(attempt));
		}
	}

	/**
	 * The delay that a busy service has asked for, even if its refusals count as an
	 * outage by now. The usual delay for a push endpoint that names none does not count.
	 */
	private @Nullable Duration delayOfService(Attempt attempt, AttemptFailure failure) {
		Duration asked = this.rule.classifier().busyDelayOf(failure.error());
		RequestState request = attempt.request();
		return (asked != null && request != null) ? request.delay() : asked;
	}

	/** Adds the failure to the record's history, and counts it as the decision says. */
	private static void addToRecord(Attempt attempt, AttemptFailure failure, RecordHistory history, Decision decision,
			long nowNanos) {
		FailedAttempts failures = attempt.delivery().failedAttempts();
		failures.decided(decision.reason());
		if (failure.isRefusal()) {
			failures.refused(nowNanos);
		}
		// The failure of a whole batch is not added, because another record may have
		// caused it.
		if (failure.isRefusal() || !history.isInFailedBatch()) {
			failures.add(failure.error(), attempt.workingNanos(nowNanos) - history.failingFor().toNanos(),
					attempt.clock().startedNanos());
		}
		if (decision.count() == Count.NO_ATTEMPT) {
			failures.excludeLastAttempt();
			return;
		}
		failures.timedOut(failure.kind() == Kind.TIMEOUT);
		if (failure.isOutage()) {
			failures.metOutage();
		}
		if (decision.count() != Count.NOT_COUNTED) {
			failures.count(decision.count() == Count.AS_OUTAGE);
		}
		RequestState request = attempt.request();
		// A push request counts as a retry only if the service got the record.
		if (request != null && request.countsAsRetry()) {
			failures.countRetry();
		}
	}

	private void lowerLimit(Attempt attempt, AttemptFailure failure, Evidence evidence, long nowNanos) {
		// Apart from refusals, old or new, and throttling, only timeouts lower a limit.
		if (failure.isRefusal() || failure.isThrottled() || evidence.scope() != Scope.Kind.LANE) {
			this.refusals.lowerLimit(attempt, evidence.scope(), failure, nowNanos);
		}
		else {
			this.concurrencyLimit.timedOut(Objects.requireNonNull(evidence.timeoutCause()),
					attempt.clock().startedNanos(), nowNanos);
		}
	}

	private static String describe(Attempt attempt, AttemptFailure failure, RecordHistory history) {
		if (failure.kind() == Kind.TIMEOUT) {
			return failure.describe() + missingAcknowledgmentHint(attempt);
		}
		return (history.isInFailedBatch() && !failure.isRefusal())
				? "failed in a batch with " + Errors.describe(failure.error()) : failure.describe();
	}

	/**
	 * A hint for the log if a timeout is due to a missing acknowledgment; otherwise an
	 * empty text.
	 */
	static String missingAcknowledgmentHint(Attempt attempt) {
		return attempt.hold().awaitsAcknowledgment() ? ": the method returned, but acknowledge() was not called" : "";
	}

}
