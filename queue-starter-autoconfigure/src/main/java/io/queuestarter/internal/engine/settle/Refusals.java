package io.queuestarter.internal.engine.settle;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.AttemptFailure;
import io.queuestarter.internal.engine.outage.Scope;
import io.queuestarter.internal.engine.waiting.Caller;
import io.queuestarter.internal.engine.waiting.CallerLimits;

/**
 * Finds out which records a <em>refusal</em> concerns, and lowers only their limit. A
 * refusal means that a service or a bounded resource was too busy for a record. The
 * records that share a limit are a {@link Caller}: a tenant, a circuit key or the whole
 * lane. <em>Thread-safe.</em>
 */
/*
 * A refusal counts for the narrowest scope of its record. From narrow to wide, the scopes
 * are the tenant's records with that circuit key, the circuit key, and the lane. If one
 * tenant is refused, only its limit falls. If ten tenants are refused without a success
 * in between, the refusal counts for the next wider scope.
 */
final class Refusals {

	/** Limits memory. The refusals of further tenants count for their wider scope. */
	private static final int MAX_CALLERS = 1_000;

	private final Dispatcher<Delivery> dispatcher;

	private final ConcurrencyLimit laneLimit;

	private final CallerLimits callerLimits;

	private final Throttling throttling;

	/** For each scope, the narrower callers that were refused since its last success. */
	private final Map<Caller, Set<Caller>> refusedParts = new ConcurrentHashMap<>();

	Refusals(Dispatcher<Delivery> dispatcher, ConcurrencyLimit laneLimit, CallerLimits callerLimits) {
		this.dispatcher = dispatcher;
		this.laneLimit = laneLimit;
		this.callerLimits = callerLimits;
		this.throttling = new Throttling(laneLimit::forgetRefusals);
	}

	/**
	 * Returns the failure, but as a mere outage if a lower limit does not end its
	 * throttling.
	 */
	AttemptFailure checkThrottling(Attempt attempt, AttemptFailure failure, long nowNanos) {
		return (!failure.isThrottled() || this.throttling.note(attempt, nowNanos)) ? failure : new AttemptFailure(
				failure.kind(), failure.reason(), failure.error(), failure.delay(), failure.isAnyTimeout(), false);
	}

	/** Notes a refusal, and returns which records it concerns. No limit changes. */
	Scope note(Attempt attempt, long nowNanos) {
		Caller caller = Caller.of(attempt.delivery(), attempt.circuit());
		if (caller.isPaused()) {
			return Scope.CIRCUIT_KEY;
		}
		while (caller.scope() != Scope.LANE && !isRefusedAlone(caller, nowNanos)) {
			caller = caller.wider();
		}
		return caller.scope();
	}

	/** Counts a refusal for a caller. Returns false if it concerns the wider scope. */
	private boolean isRefusedAlone(Caller caller, long nowNanos) {
		if (caller.scope() == Scope.TENANT && this.callerLimits.size() >= MAX_CALLERS
				&& !this.callerLimits.has(caller)) {
			return false;
		}
		// A caller that is always refused tries one record a second. These trials say
		// nothing about other callers.
		if (this.callerLimits.noteRefusal(caller, nowNanos)) {
			return true;
		}
		Set<Caller> parts = this.refusedParts.computeIfAbsent(caller.wider(), (wider) -> ConcurrentHashMap.newKeySet());
		parts.add(caller);
		return parts.size() < Scope.MANY_PARTS;
	}

	/**
	 * Whether a scope runs only the record of this attempt, so that a lower limit cannot
	 * help.
	 */
	boolean runsAlone(Attempt attempt, Scope scope) {
		return (scope == Scope.LANE) ? this.dispatcher.limit() == 1 && !attempt.isInSharedCall()
				: this.callerLimits.inFlight(callerOf(attempt, scope)) == 1;
	}

	void lowerLimit(Attempt attempt, Scope scope, boolean isByResource, long nowNanos) {
		if (scope == Scope.LANE) {
			this.laneLimit.refused(isByResource, nowNanos);
		}
		else {
			this.callerLimits.lower(callerOf(attempt, scope), attempt, isByResource, nowNanos);
		}
	}

	private static Caller callerOf(Attempt attempt, Scope scope) {
		Caller smallest = Caller.of(attempt.delivery(), attempt.circuit());
		return (smallest.scope() == scope) ? smallest : smallest.wider();
	}

	/**
	 * An attempt has ended without a refusal, so another record of its scopes may start.
	 */
	void ended(Attempt attempt, boolean isSuccess) {
		if (isSuccess) {
			this.throttling.succeeded(attempt);
		}
		if (this.callerLimits.size() > 0) {
			for (Caller caller : Caller.of(attempt.delivery(), attempt.circuit()).withWider()) {
				this.callerLimits.ended(caller, isSuccess);
				if (isSuccess) {
					this.refusedParts.remove(caller.wider());
				}
			}
		}
	}

	/** Lets trials start, and forgets old refusals. Call it several times a second. */
	void update(long nowNanos) {
		List<Caller> forgotten = this.callerLimits.update(nowNanos);
		this.refusedParts.values().removeIf((parts) -> parts.removeAll(forgotten) && parts.isEmpty());
		// The pause of a key protects its service, so the other keys need no lower limit.
		if (forgotten.stream().anyMatch(Caller::isPaused)) {
			this.laneLimit.forgetRefusals();
		}
	}

}
