package io.queuestarter.internal.engine.waiting;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Scope;

/**
 * Identifies a set of records of a lane that a busy service may refuse together, and that
 * therefore share a limit of records in flight. From narrow to wide, a caller is a tenant
 * (within its circuit key, if there are keys), a circuit key, or the whole lane.
 *
 * @param tenant tenant of the records, or {@code null} for all tenants
 * @param circuit the circuit of their circuit key, or {@code null} for all keys
 */
public record Caller(@Nullable String tenant, @Nullable Circuit circuit) {

	/** The narrowest caller to which a record belongs. */
	public static Caller of(Delivery delivery, Circuit circuit) {
		return new Caller(delivery.tenantOrNull(), (circuit.key() != null) ? circuit : null);
	}

	/**
	 * The tenant, if this caller covers all of its records; otherwise null. That is the
	 * case without a circuit key, or if the key equals the tenant.
	 */
	@Nullable String wholeTenant() {
		return (this.circuit == null || Objects.equals(this.circuit.key(), this.tenant)) ? this.tenant : null;
	}

	public Scope scope() {
		if (this.circuit == null) {
			return (this.tenant != null) ? Scope.TENANT : Scope.LANE;
		}
		return (this.tenant == null || wholeTenant() != null) ? Scope.CIRCUIT_KEY : Scope.TENANT;
	}

	/** The next wider caller: the circuit key of a tenant, or else the lane. */
	public Caller wider() {
		return new Caller(null, (scope() == Scope.TENANT) ? this.circuit : null);
	}

	/** This caller, and the next wider caller unless that is the lane. */
	public List<Caller> withWider() {
		return (wider().scope() == Scope.LANE) ? List.of(this) : List.of(this, wider());
	}

	/** Whether its circuit key is in an outage pause. */
	public boolean isPaused() {
		return this.circuit != null && this.circuit.isPaused();
	}

}
