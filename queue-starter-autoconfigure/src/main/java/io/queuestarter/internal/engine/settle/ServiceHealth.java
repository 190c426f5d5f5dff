package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.BatchMembership;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.FailedAttempts;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.SharedCall;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.dispatch.limit.TimeoutCause;
import io.queuestarter.internal.engine.failure.AttemptFailure;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.internal.engine.failure.Evidence;
import io.queuestarter.internal.engine.failure.Evidence.State;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.failure.RecordHistory;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.FailedCall;
import io.queuestarter.internal.engine.outage.RecordStart;
import io.queuestarter.internal.engine.outage.Traffic;

/**
 * Tracks the health of the services that the handler of a lane calls. It passes the
 * outcome of each attempt to the detectors of outages, overload and refusals by a busy
 * service. For a failure, it returns their state as {@link Evidence}, from which the
 * failure rule decides whether the record or its service is at fault.
 * <em>Thread-safe.</em>
 */
/*
 * Each scope keeps its own outcomes. The lane's are in the ConcurrencyLimit, those of a
 * circuit key in its Circuit, and those of a tenant in its pause and in Refusals.
 * Resilience4j opens a breaker by itself, so a pause can also begin while a failure is
 * noted.
 */
final class ServiceHealth {

	private final Dispatcher<Delivery> dispatcher;

	private final ConcurrencyLimit concurrencyLimit;

	private final Refusals refusals;

	private final LaneLimits limits;

	private final Throttling throttling;

	private final ReadableTopics readableTopics = new ReadableTopics();

	/** The batches that were refused or have met an outage since the last success. */
	private final AtomicInteger failedBatches = new AtomicInteger();

	private final Holding holding;

	private final TimeSource time;

	ServiceHealth(Dispatcher<Delivery> dispatcher, ConcurrencyLimit concurrencyLimit, Refusals refusals,
			LaneLimits limits, Holding holding, TimeSource time) {
		this.time = time;
		this.holding = holding;
		this.dispatcher = dispatcher;
		this.concurrencyLimit = concurrencyLimit;
		this.refusals = refusals;
		this.limits = limits;
		this.throttling = new Throttling(concurrencyLimit::forgetRefusals);
	}

	Throttling throttling() {
		return this.throttling;
	}

	boolean hasBatches() {
		return this.dispatcher.batchSize() > 1;
	}

	void succeeded(Attempt attempt, long nowNanos) {
		if (this.failedBatches.get() != 0) {
			this.failedBatches.set(0);
		}
		this.readableTopics.add(attempt);
		Delivery delivery = attempt.delivery();
		this.concurrencyLimit.succeeded(attempt.clock().startedNanos(), nowNanos);
		attempt.circuit().succeeded(delivery.tenantOrNull(), attempt.clock().startedNanos(), nowNanos);
		if (attempt.circuit().pausesForKeys()) {
			attempt.circuit().keySucceeded(startOf(delivery), nowNanos);
		}
		this.throttling.succeeded(attempt);
		this.refusals.succeeded(attempt);
	}

	/** Whether the success of an attempt must neither prevent nor end a pause. */
	boolean provesNothing(Attempt attempt) {
		return this.readableTopics.isTombstoneAmongUnreadable(attempt);
	}

	/** The queue has cancelled an attempt, on which the service may still work. */
	void cancelled() {
		this.concurrencyLimit.cancelled();
	}

	/**
	 * Notes a failure in the detectors that it concerns, and returns what they show then.
	 * Call it before the failure is added to the record.
	 * @param repeatsBatches whether batches stay together after a refusal or an outage
	 */
	Evidence failed(Attempt attempt, AttemptFailure failure, RecordHistory history, boolean repeatsBatches,
			long nowNanos) {
		if (failure.kind() != Kind.UNREADABLE && attempt.isCalled() && !history.isInFailedBatch()) {
			this.readableTopics.add(attempt);
		}
		if (failure.isRefusal()) {
			return Evidence.busyFor(noteRefusal(attempt, failure, repeatsBatches, nowNanos));
		}
		FailedAttempts earlier = attempt.delivery().failedAttempts();
		TimeoutCause cause = (!earlier.isHeld() && looksLikeTimeout(attempt, failure, nowNanos))
				? this.concurrencyLimit.noteTimeout(attempt.clock().startedNanos(), nowNanos) : null;
		// A tenant that keeps timing out may hang alone. But other instances may also
		// have overloaded a service that all tenants share.
		String tenant = attempt.delivery().tenantOrNull();
		if (tenant != null && (cause != null || failure.isAnyTimeout()) && this.limits.timedOut(attempt.delivery())
				&& cause == TimeoutCause.SERVICE) {
			cause = TimeoutCause.UNKNOWN;
		}
		// One bad record in each batch looks like an outage, too. So batches do not renew
		// a pause that has just ended, and leave that to the records that run alone.
		if (repeatsBatches && history.isInFailedBatch() && failure.kind() == Kind.OUTAGE && !failure.isAnyTimeout()
				&& !isAmongFirstFailedBatches(attempt) && !attempt.circuit().hasJustPaused(tenant, nowNanos)) {
			attempt.circuit().failed(callOf(attempt, failure, true, nowNanos), trafficOf(attempt));
		}
		// Otherwise, a merged dead letter or a record of a failed batch counts only
		// towards an overload.
		if (history.isMerged() || history.isInFailedBatch()) {
			return new Evidence(stateOfLane(cause), Scope.Kind.LANE, cause, Duration.ZERO, null);
		}
		// Throttling counts as an outage, and so do refusals after ten minutes. Both
		// still concern only their tenant or circuit key.
		boolean isRefused = failure.isThrottled()
				|| (failure.kind() == Kind.OUTAGE && cause == null && history.isRefusedTooLong());
		Scope.Kind scope = (isRefused && !earlier.isHeld()) ? this.refusals.count(attempt, nowNanos) : Scope.Kind.LANE;
		Circuit circuit = attempt.circuit();
		noteInBreaker(attempt, failure, nowNanos);
		if (countsForKeys(attempt, failure) && !earlier.hasFault()) {
			Delivery delivery = attempt.delivery();
			circuit.keyFailed(Objects.requireNonNullElse(delivery.polled().orderKey(), delivery.source()),
					startOf(delivery), attempt.clock().startedNanos(), nowNanos);
		}
		if (failure.isOutage() && mayPauseAll(attempt) && !(earlier.isHeld() && failsAlone(attempt))) {
			circuit.pauseOfAll().withoutSuccess().failed(idOf(attempt), circuit.workingNanos(null, nowNanos));
		}
		return evidence(attempt, failure, scope, cause, nowNanos);
	}

	/**
	 * Counts a failed batch, and returns whether too few have failed in a row to suspect
	 * their service. The records of one batch would be enough for a pause.
	 */
	boolean isAmongFirstFailedBatches(Attempt attempt) {
		SharedCall call = attempt.sharedCall();
		return call != null && call.numberInRow(this.failedBatches::incrementAndGet) <= BatchMembership.FREE_FAILURES;
	}

	private static State stateOfLane(@Nullable TimeoutCause cause) {
		return (cause == TimeoutCause.OVERLOAD) ? State.OVERLOADED : State.WELL;
	}

	/**
	 * Reads the detectors that concern a failure. It adds nothing to them; like any read,
	 * it lets them forget what has become too old.
	 */
	private Evidence evidence(Attempt attempt, AttemptFailure failure, Scope.Kind scope, @Nullable TimeoutCause cause,
			long nowNanos) {
		Circuit circuit = attempt.circuit();
		long downNanos = (failure.isOutage() && mayPauseAll(attempt))
				? circuit.pauseOfAll().withoutSuccess().downNanos(circuit.workingNanos(null, nowNanos)) : 0;
		// The pause of one tenant has its own rule for giving up.
		Evidence.Keys keys = (countsForKeys(attempt, failure) && attempt.outagePause() == circuit.pauseOfAll())
				? keysOf(attempt, nowNanos) : null;
		// The pause is read last, because another record may start a pause meanwhile,
		// which clears the counts above.
		State state = withPause(attempt, stateOfLane(cause), nowNanos);
		if (failure.kind() == Kind.UNREADABLE && (state == State.PAUSED || state == State.MAY_PAUSE)
				&& this.readableTopics.isUnproven(attempt)) {
			state = State.NOTHING_READABLE;
		}
		return new Evidence(state, scope, cause, Duration.ofNanos(downNanos), keys);
	}

	/**
	 * Outages and timeouts have detectors of their own, and other kinds blame the record.
	 * An unreadable record counts only if it is retried.
	 */
	private boolean countsForKeys(Attempt attempt, AttemptFailure failure) {
		return (failure.kind() == Kind.OTHER || (failure.kind() == Kind.UNREADABLE && this.holding.applies()))
				&& attempt.circuit().pausesForKeys();
	}

	/** Whether a call has succeeded that began after the record's first failed call. */
	private static boolean failsAlone(Attempt attempt) {
		FailedAttempts earlier = attempt.delivery().failedAttempts();
		return !earlier.isEmpty() && !attempt.circuit().pauseOfAll().hasNoSuccessSince(earlier.firstStartNanos());
	}

	private static RecordStart startOf(Delivery delivery) {
		return new RecordStart(delivery.polled().admittedNanos(), delivery.firstStartNanos(), delivery.startNumber());
	}

	private Evidence.Keys keysOf(Attempt attempt, long nowNanos) {
		Circuit circuit = attempt.circuit();
		Duration many = mayPauseAll(attempt) ? circuit.keysFailingFor(this.dispatcher.waitingForKey(), nowNanos) : null;
		return new Evidence.Keys(many, Duration
			.ofNanos(attempt.delivery().failedAttempts().nanosSinceFirstFault(circuit.laneNanos(nowNanos))));
	}

	/** A tenant that pauses alone is no sign that all records fail. */
	private static boolean mayPauseAll(Attempt attempt) {
		return attempt.circuit().pauseOfAll().canPause() && !attempt.outagePause().isPaused();
	}

	/** Removes a record that the rule has given up from the evidence for an outage. */
	void givenUp(Attempt attempt, AttemptFailure failure) {
		if (failure.isOutage()) {
			attempt.circuit().pauseOfAll().withoutSuccess().forget(idOf(attempt));
		}
		else if (countsForKeys(attempt, failure)) {
			attempt.circuit().keyGivenUp();
		}
	}

	/** Returns {@code otherwise}, unless the attempt overlaps an outage pause. */
	private static State withPause(Attempt attempt, State otherwise, long nowNanos) {
		boolean isImminent = attempt.outagePause().isImminent();
		if (attempt.outagePause().isPaused()) {
			return State.PAUSED;
		}
		if (isImminent) {
			return State.MAY_PAUSE;
		}
		return (attempt.circuit().nanosSinceLastPause(attempt.delivery().tenantOrNull(), nowNanos) < nowNanos
				- attempt.clock().startedNanos()) ? State.WAS_PAUSED : otherwise;
	}

	/**
	 * Whether a failure counts as a timeout in the detection of an overload. An ordinary
	 * exception does if it came as late as a timeout would, because a handler may hide
	 * the timeout of its client.
	 */
	private boolean looksLikeTimeout(Attempt attempt, AttemptFailure failure, long nowNanos) {
		return failure.kind() != Kind.UNREADABLE
				&& (failure.isAnyTimeout() || (!failure.isChosenByHandler() && this.concurrencyLimit
					.noteFailure(attempt.clock().startedNanos(), nowNanos, attempt.outagePause().isPaused())));
	}

	/**
	 * Notes a refusal, and returns which records it concerns. It counts for the circuit
	 * breaker unless it concerns only one tenant, which must not pause the others. A full
	 * executor refuses hundreds of records before the first succeeds, so the refusals of
	 * a resource count only when the limit cannot fall any further.
	 */
	private Scope.Kind noteRefusal(Attempt attempt, AttemptFailure failure, boolean repeatsBatches, long nowNanos) {
		Scope.Kind scope = this.refusals.count(attempt, nowNanos);
		boolean mayPause = !(repeatsBatches && isAmongFirstFailedBatches(attempt)) && scope != Scope.Kind.TENANT
				&& (failure.kind() == Kind.SERVICE_BUSY || this.refusals.runsAlone(attempt, scope));
		if (mayPause) {
			attempt.circuit()
				.failed(callOf(attempt, failure,
						!attempt.delivery().hasFailed() && !attempt.delivery().order().followsFailure(), nowNanos),
						trafficOf(attempt));
		}
		return scope;
	}

	/**
	 * Reports a failure to the circuit breaker. Each record counts once.
	 */
	private void noteInBreaker(Attempt attempt, AttemptFailure failure, long nowNanos) {
		if (failure.isChosenByHandler()
				|| (failure.kind() == Kind.UNREADABLE && !this.readableTopics.suspect(attempt))) {
			return;
		}
		// Refusals that have lasted for ten minutes count anew, as an outage.
		Delivery delivery = attempt.delivery();
		boolean isFirst = !delivery.hasEverFailed()
				|| (delivery.failedAttempts().isOnlyRefused() && delivery.polled().history().attempts() == 0);
		// After a takeover, all failing keys that were deferred start together.
		isFirst &= !delivery.range().backlogs().isInherited(delivery.offset()) && !delivery.order().followsFailure();
		attempt.circuit().failed(callOf(attempt, failure, isFirst, nowNanos), trafficOf(attempt));
	}

	private FailedCall callOf(Attempt attempt, AttemptFailure failure, boolean isFirst, long nowNanos) {
		boolean isOutage = failure.isRefusal() || failure.isOutage();
		Delivery delivery = attempt.delivery();
		boolean isFirstHere = isFirst || (!delivery.hasFailed() && delivery.failedAttempts().hasOutage()
				&& delivery.range().isFromEarlierAssignment(delivery, this.time));
		return new FailedCall(attempt.clock().startedNanos(), nowNanos, failure.error(), isOutage, isFirst, isFirstHere,
				delivery.tenantOrNull());
	}

	Traffic trafficOf(Attempt attempt) {
		return new DispatchedTraffic(this.dispatcher, attempt.circuit());
	}

	private static Object idOf(Attempt attempt) {
		return List.of(attempt.delivery().source(), attempt.delivery().polled().sourceOffset());
	}

}
