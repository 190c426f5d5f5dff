package io.queuestarter.internal.engine.waiting;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Scope;

/**
 * Identifies one scope: a set of records of a lane that a busy service may refuse
 * together, and that therefore share a limit of records in flight. From narrow to wide, a
 * scope is a tenant (within its circuit key, if there are keys), a circuit key, or the
 * whole lane.
 *
 * @param tenant tenant of the records, or {@code null} for all tenants
 * @param circuit the circuit of their circuit key, or {@code null} for all keys
 */
public record ScopeId(@Nullable String tenant, @Nullable Circuit circuit) {

	/** The narrowest scope to which a record belongs. */
	public static ScopeId narrowestOf(Delivery delivery, Circuit circuit) {
		return new ScopeId(delivery.tenantOrNull(), (circuit.key() != null) ? circuit : null);
	}

	/**
	 * The tenant, if this scope covers all of its records; otherwise null. That is the
	 * case without a circuit key, or if the key equals the tenant.
	 */
	public @Nullable String wholeTenant() {
		return (this.circuit == null || Objects.equals(this.circuit.key(), this.tenant)) ? this.tenant : null;
	}

	public Scope kind() {
		if (this.circuit == null) {
			return (this.tenant != null) ? Scope.TENANT : Scope.LANE;
		}
		return (this.tenant == null || wholeTenant() != null) ? Scope.CIRCUIT_KEY : Scope.TENANT;
	}

	/** The next wider scope: the circuit key of a tenant, or else the lane. */
	public ScopeId wider() {
		return new ScopeId(null, (kind() == Scope.TENANT) ? this.circuit : null);
	}

	/** This scope, and the next wider scope unless that is the lane. */
	public List<ScopeId> withWiderBelowLane() {
		return (wider().kind() == Scope.LANE) ? List.of(this) : List.of(this, wider());
	}

	/** Whether its circuit key is in an outage pause. */
	public boolean isKeyPaused() {
		return this.circuit != null && this.circuit.isPaused();
	}

}
