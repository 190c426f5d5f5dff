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
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.limit.BusyScopes;
import io.queuestarter.internal.engine.pace.TenantDelays;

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
	private final BusyScopes busy;

	/** For each scope, the narrower scopes that were refused since its last success. */
	private final Map<Scope, Set<Scope>> refusedParts = new ConcurrentHashMap<>();

	/** Volatile; null unless the lane has a {@code tenant-header}. */
	private volatile @Nullable TenantDelays delays;

	Refusals(Dispatcher<Delivery> dispatcher, ConcurrencyLimit laneLimit, BusyScopes busy) {
		this.dispatcher = dispatcher;
		this.laneLimit = laneLimit;
		this.busy = busy;
	}

	/**
	 * Counts a refusal, and returns which of the record's scopes it concerns. The failure
	 * rule then decides whether to {@linkplain #lowerLimit lower its limit}.
	 */
	Scope.Kind count(Attempt attempt, long nowNanos) {
		Scope narrowest = attempt.delivery().scope();
		if (this.busy.isKeyPaused(narrowest)) {
			return Scope.Kind.CIRCUIT_KEY;
		}
		for (Scope scope = narrowest; scope.kind() != Scope.Kind.LANE; scope = scope.wider()) {
			if (mayHaveLimit(scope)) {
				int refusalsInARow = this.busy.countRefusal(scope, nowNanos);
				// A scope that is always refused tries one record a second. These trials
				// say nothing about other scopes.
				if (refusalsInARow == BusyScopes.MAX_CONSECUTIVE_REFUSALS) {
					return scope.kind();
				}
				Set<Scope> refused = this.refusedParts.computeIfAbsent(scope.wider(),
						(wider) -> ConcurrentHashMap.newKeySet());
				refused.add(scope);
				if (refused.size() < Scope.MANY_PARTS) {
					return scope.kind();
				}
			}
		}
		return Scope.Kind.LANE;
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
	void holdTenant(Attempt attempt, Scope.Kind concerned, Duration delay, long nowNanos) {
		Scope scope = attempt.delivery().scope();
		if (scope.isWholeTenant()) {
			Objects.requireNonNull(this.delays).holdFor(attempt.delivery().tenant(), delay);
		}
		else if (concerned == Scope.Kind.TENANT) {
			this.busy.holdUntil(scope, nowNanos + delay.toNanos());
		}
	}

	private boolean mayHaveLimit(Scope scope) {
		return scope.kind() != Scope.Kind.TENANT || this.busy.size() < MAX_SCOPES || this.busy.has(scope);
	}

	/**
	 * Whether a scope runs only the call of this attempt, so that a lower limit cannot
	 * help.
	 */
	boolean runsAlone(Attempt attempt, Scope.Kind kind) {
		return (kind == Scope.Kind.LANE) ? this.dispatcher.limit() <= this.dispatcher.batchSize()
				: this.dispatcher.inFlight(tenantOrKeyOf(attempt, kind)) <= this.dispatcher.batchSize();
	}

	void lowerLimit(Attempt attempt, Scope.Kind kind, AttemptFailure failure, long nowNanos) {
		boolean isByResource = failure.kind() == AttemptFailure.Kind.RESOURCE_BUSY;
		if (kind == Scope.Kind.LANE) {
			this.laneLimit.refused(isByResource, nowNanos);
		}
		else {
			this.busy.lower(tenantOrKeyOf(attempt, kind), isByResource, nowNanos);
		}
	}

	/** Raises the limits of the record's scopes, and counts their refused parts anew. */
	void succeeded(Attempt attempt) {
		if (this.busy.size() > 0) {
			for (Scope scope : attempt.delivery().scope().withWiderBelowLane()) {
				this.busy.succeeded(scope);
				this.refusedParts.remove(scope.wider());
			}
		}
	}

	/** Lets trials start, and forgets old refusals. Call it several times a second. */
	void update(long nowNanos) {
		List<Scope> forgotten = this.busy.update(nowNanos);
		this.refusedParts.values().removeIf((parts) -> parts.removeAll(forgotten) && parts.isEmpty());
		// The outage pause of a key protects its service, so the other keys need no lower
		// limit.
		if (forgotten.stream().anyMatch(this.busy::isKeyPaused)) {
			this.laneLimit.forgetRefusals();
		}
	}

	private static Scope tenantOrKeyOf(Attempt attempt, Scope.Kind kind) {
		Scope narrowest = attempt.delivery().scope();
		return (narrowest.kind() == kind) ? narrowest : narrowest.wider();
	}

}
