package io.queuestarter;

import org.jspecify.annotations.Nullable;

/**
 * Gives each tenant its own rate, for instance from a table of customers.
 * <p>
 * Define it as a bean. It applies to all queues with {@code dispatch.tenant-header}. Its
 * answer outranks {@code dispatch.tenant-rate}, and an operator's command outranks both.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface QueueTenantRate {

	/**
	 * Returns the rate of a tenant. It is called before the tenant's first record starts,
	 * and every five seconds while the tenant has records. Calls run in parallel on
	 * threads of their own, and may block.
	 * <p>
	 * If a call throws or hangs, the last answer stays in force. Without one, the tenant
	 * gets {@code dispatch.tenant-rate}, or else one record per second.
	 * @param queue id of the queue
	 * @param tenant value of the tenant header; empty for records without it
	 * @return records per second in the whole consumer group, such as {@code 30.0 / 60};
	 * zero to hold the tenant's records, {@link Double#POSITIVE_INFINITY} for no limit,
	 * or {@code null} to use {@code dispatch.tenant-rate}
	 */
	@Nullable Number rateOf(String queue, String tenant);

}
