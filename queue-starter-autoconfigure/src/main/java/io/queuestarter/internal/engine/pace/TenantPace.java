package io.queuestarter.internal.engine.pace;

import org.jspecify.annotations.Nullable;

/**
 * How fast the records of one tenant may start.
 *
 * @param rate its records per second in the whole group, or {@code null} if it has no
 * limit, or this instance does not know it
 * @param hold why none of its records may start now, or {@code null} if one may
 */
public record TenantPace(@Nullable Double rate, @Nullable TenantHold hold) {

	/** The pace of a tenant that nothing limits. */
	public static final TenantPace FREE = new TenantPace(null, null);

}
