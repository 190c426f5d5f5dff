package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.AttemptFailure;
import io.queuestarter.internal.engine.outage.Scope;
import io.queuestarter.internal.engine.pace.TenantDelays;
import io.queuestarter.internal.engine.waiting.ScopeId;
import io.queuestarter.internal.engine.waiting.ScopeLimits;

/**
 * Finds out which records a <em>refusal</em> concerns, and lowers only their limit of
 * records in flight. A refusal means that a service or a bounded resource was too busy
 * for a record. <em>Thread-safe.</em>
 * <p>
 * Records that may call the same service form a <em>scope</em>, and each scope has its
 * own limit. From narrow to wide, a record's scopes are its tenant (within its circuit
 * key), its circuit key, and its lane. If tenant A is refused, only the limit of A falls.
 * If ten tenants are refused without a success in between, they seem to share a service,
 * so the limit of the next wider scope falls.
 */
final class Refusals {

	/** Limits memory. The refusals of further tenants count for their wider scope. */
	private static final int MAX_SCOPES = 1_000;

	private final Dispatcher<Delivery> dispatcher;

	private final ConcurrencyLimit laneLimit;

	/** The limits of tenants and circuit keys; each exists from its first refusal on. */
	private final ScopeLimits scopeLimits;

	/** For each scope, the narrower scopes that were refused since its last success. */
	private final Map<ScopeId, Set<ScopeId>> refusedParts = new ConcurrentHashMap<>();

	/** Volatile; null unless the lane has a {@code tenant-header}. */
	private volatile @Nullable TenantDelays delays;

	Refusals(Dispatcher<Delivery> dispatcher, ConcurrencyLimit laneLimit, ScopeLimits scopeLimits) {
		this.dispatcher = dispatcher;
		this.laneLimit = laneLimit;
		this.scopeLimits = scopeLimits;
	}

	/**
	 * Counts a refusal, and returns which of the record's scopes it concerns. The failure
	 * rule then decides whether to {@linkplain #lowerLimit lower its limit}.
	 */
	Scope count(Attempt attempt, long nowNanos) {
		ScopeId narrowest = narrowestScopeOf(attempt);
		if (narrowest.isKeyPaused()) {
			return Scope.CIRCUIT_KEY;
		}
		for (ScopeId scope = narrowest; scope.kind() != Scope.LANE; scope = scope.wider()) {
			if (mayHaveLimit(scope)) {
				int refusalsInARow = this.scopeLimits.countRefusal(scope, nowNanos);
				// A scope that is always refused tries one record a second. These trials
				// say nothing about other scopes.
				if (refusalsInARow == ScopeLimits.MAX_CONSECUTIVE_REFUSALS) {
					return scope.kind();
				}
				Set<ScopeId> refused = this.refusedParts.computeIfAbsent(scope.wider(),
						(wider) -> ConcurrentHashMap.newKeySet());
				refused.add(scope);
				if (refused.size() < Scope.MANY_PARTS) {
					return scope.kind();
				}
			}
		}
		return Scope.LANE;
	}

	void holdTenantsIn(TenantDelays tenantDelays) {
		this.delays = tenantDelays;
	}

	boolean hasTenants() {
		return this.delays != null;
	}

	/**
	 * Starts no record of the refused tenant for the delay that its service has asked
	 * for. With circuit keys, its records for other services continue, and a service that
	 * refuses many tenants is left to the limit of its key.
	 * @param concerned the result of {@link #count}
	 */
	void holdTenant(Attempt attempt, Scope concerned, Duration delay, long nowNanos) {
		ScopeId scope = narrowestScopeOf(attempt);
		if (scope.wholeTenant() != null) {
			Objects.requireNonNull(this.delays).holdFor(attempt.delivery().tenant(), delay);
		}
		else if (concerned == Scope.TENANT) {
			this.scopeLimits.holdUntil(scope, nowNanos + delay.toNanos());
		}
	}

	private boolean mayHaveLimit(ScopeId scope) {
		return scope.kind() != Scope.TENANT || this.scopeLimits.size() < MAX_SCOPES || this.scopeLimits.has(scope);
	}

	/**
	 * Whether a scope runs only the call of this attempt, so that a lower limit cannot
	 * help.
	 */
	boolean runsAlone(Attempt attempt, Scope kind) {
		return (kind == Scope.LANE) ? this.dispatcher.limit() <= this.dispatcher.batchSize()
				: this.scopeLimits.inFlight(tenantOrKeyOf(attempt, kind)) <= this.dispatcher.batchSize();
	}

	void lowerLimit(Attempt attempt, Scope kind, AttemptFailure failure, long nowNanos) {
		boolean isByResource = failure.kind() == AttemptFailure.Kind.RESOURCE_BUSY;
		if (kind == Scope.LANE) {
			this.laneLimit.refused(isByResource, nowNanos);
		}
		else {
			this.scopeLimits.lower(tenantOrKeyOf(attempt, kind), attempt, isByResource, nowNanos);
		}
	}

	/** Raises the limits of the record's scopes, and counts their refused parts anew. */
	void succeeded(Attempt attempt) {
		if (this.scopeLimits.size() > 0) {
			for (ScopeId scope : narrowestScopeOf(attempt).withWiderBelowLane()) {
				this.scopeLimits.succeeded(scope);
				this.scopeLimits.startWaiting(scope);
				this.refusedParts.remove(scope.wider());
			}
		}
	}

	/** An attempt has neither succeeded nor been refused, so it only frees its slot. */
	void endedOtherwise(Attempt attempt) {
		if (this.scopeLimits.size() > 0) {
			narrowestScopeOf(attempt).withWiderBelowLane().forEach(this.scopeLimits::startWaiting);
		}
	}

	/** Lets trials start, and forgets old refusals. Call it several times a second. */
	void update(long nowNanos) {
		List<ScopeId> forgotten = this.scopeLimits.update(nowNanos);
		this.refusedParts.values().removeIf((parts) -> parts.removeAll(forgotten) && parts.isEmpty());
		// The outage pause of a key protects its service, so the other keys need no lower
		// limit.
		if (forgotten.stream().anyMatch(ScopeId::isKeyPaused)) {
			this.laneLimit.forgetRefusals();
		}
	}

	private static ScopeId narrowestScopeOf(Attempt attempt) {
		return ScopeId.narrowestOf(attempt.delivery(), attempt.circuit());
	}

	private static ScopeId tenantOrKeyOf(Attempt attempt, Scope kind) {
		ScopeId narrowest = narrowestScopeOf(attempt);
		return (narrowest.kind() == kind) ? narrowest : narrowest.wider();
	}

}
