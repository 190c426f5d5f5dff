package io.queuestarter.internal.engine.waiting;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Scope;

/**
 * The records of a lane that a service may refuse together.
 *
 * @param tenant their tenant, or {@code null} for all tenants
 * @param circuit the circuit of their circuit key, or {@code null} for all keys
 */
public record Caller(@Nullable String tenant, @Nullable Circuit circuit) {

	/** The smallest caller to which a record belongs. */
	public static Caller of(Delivery delivery, Circuit circuit) {
		return new Caller(delivery.tenantOrNull(), (circuit.key() != null) ? circuit : null);
	}

	/** Its tenant, if all records of that tenant belong to it; otherwise null. */
	@Nullable String wholeTenant() {
		return (this.circuit == null || Objects.equals(this.circuit.key(), this.tenant)) ? this.tenant : null;
	}

	public Scope scope() {
		if (this.circuit == null) {
			return (this.tenant != null) ? Scope.TENANT : Scope.LANE;
		}
		return (this.tenant == null || wholeTenant() != null) ? Scope.CIRCUIT_KEY : Scope.TENANT;
	}

	/** The caller of which this one is a part: its circuit key, or else the lane. */
	public Caller wider() {
		return new Caller(null, (scope() == Scope.TENANT) ? this.circuit : null);
	}

	/** This caller, and the wider one unless that is the lane. */
	public List<Caller> withWider() {
		return (wider().scope() == Scope.LANE) ? List.of(this) : List.of(this, wider());
	}

	/** Whether its circuit key is in an outage pause. */
	public boolean isPaused() {
		return this.circuit != null && this.circuit.isPaused();
	}

}
