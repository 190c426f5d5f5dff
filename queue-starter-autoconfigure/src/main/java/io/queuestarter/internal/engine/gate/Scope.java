package io.queuestarter.internal.engine.gate;

import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * Records of a lane that are assumed to call the same service, and that a {@link Limit}
 * therefore treats alike: the whole lane, a circuit key, a tenant, or a tenant within one
 * circuit key. A record has its narrowest scope from its admission on.
 *
 * @param key their circuit key, or {@code null} for all keys
 * @param tenant their tenant, or {@code null} for all tenants
 */
public record Scope(@Nullable String key, @Nullable String tenant) {

	/** All records of the lane. */
	public static final Scope LANE = new Scope(null, null);

	/**
	 * If so many tenants or keys of a scope fail without a success in between, they are
	 * assumed to share a service.
	 */
	public static final int MANY_PARTS = 10;

	/** The records of a tenant, whatever their circuit key is. */
	public static Scope ofTenant(String tenant) {
		return new Scope(null, tenant);
	}

	/** The records with a circuit key, whatever their tenant is; with null, the lane. */
	public static Scope ofKey(@Nullable String key) {
		return new Scope(key, null);
	}

	/** The scope in whose name its records get a fair share of the slots. */
	public Scope share() {
		return (this.key == null && this.tenant != null) ? this : ofTenant(name());
	}

	/** The name of its share. Records without a tenant share the empty name. */
	public String name() {
		return Objects.requireNonNullElse(this.tenant, "");
	}

	/**
	 * Whether it covers all records of a tenant. That is the case without a circuit key,
	 * or if the key equals the tenant.
	 */
	public boolean isWholeTenant() {
		return this.tenant != null && (this.key == null || this.key.equals(this.tenant));
	}

	public Kind kind() {
		if (this.key == null) {
			return (this.tenant != null) ? Kind.TENANT : Kind.LANE;
		}
		return (this.tenant == null || isWholeTenant()) ? Kind.CIRCUIT_KEY : Kind.TENANT;
	}

	/** The next wider scope: the circuit key of a tenant, or else the lane. */
	public Scope wider() {
		return (this.key != null && kind() == Kind.TENANT) ? ofKey(this.key) : LANE;
	}

	/** This scope, and the next wider scope unless that is the lane. */
	public List<Scope> withWiderBelowLane() {
		return (wider().kind() == Kind.LANE) ? List.of(this) : List.of(this, wider());
	}

	/** How wide a scope is. */
	public enum Kind {

		/** All records of the lane. */
		LANE,

		/** The records of a tenant. With circuit keys, only those with one key. */
		TENANT,

		/** The records with one circuit key. */
		CIRCUIT_KEY

	}

}
