package io.queuestarter.internal.engine.pace;

import java.time.Duration;
import java.util.Map;

/**
 * What an instance tells the others about the rates of tenants. As in a
 * {@link RateShare.Use}, parts are from 0 to 1. Tenants are named by a short
 * {@linkplain #keyOf key}, so that the size of a report does not depend on their names.
 *
 * @param lacks parts that it would use beyond its own, by tenant
 * @param loans parts that it lends, by instance and then by tenant
 */
public record TenantLoans(Map<String, Double> lacks, Map<String, Map<String, Double>> loans) {

	/** The report of an instance that neither lacks nor lends. */
	public static final TenantLoans NONE = new TenantLoans(Map.of(), Map.of());

	/**
	 * Instances compare the result, so it must not change. Two tenants with the same key
	 * get the same parts, each of its own rate.
	 */
	static String keyOf(String tenant) {
		return Integer.toUnsignedString(tenant.hashCode(), Character.MAX_RADIX);
	}

	/**
	 * The last report of another instance.
	 *
	 * @param instance its id
	 * @param age time since the report
	 * @param report its content
	 */
	public record Peer(String instance, Duration age, TenantLoans report) {
	}

}
