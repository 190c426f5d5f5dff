package io.queuestarter.internal.engine.dispatch;

import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The settings with which a {@link Dispatcher} shares its slots fairly between tenants,
 * instead of between partitions.
 *
 * @param tenantOf the tenant of a task, which never changes; called under the lock
 * @param maxInFlight maximum number of slots of one tenant
 */
public record Tenancy<T>(Function<? super T, String> tenantOf, int maxInFlight, LongSupplier nanoTime) {

}
