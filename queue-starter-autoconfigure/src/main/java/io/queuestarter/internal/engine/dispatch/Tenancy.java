package io.queuestarter.internal.engine.dispatch;

import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * The settings with which a {@link Dispatcher} shares its slots fairly between tenants,
 * instead of between partitions.
 *
 * @param tenantOf the tenant of a task, which never changes; called under the lock
 * @param maxInFlight maximum number of slots of one tenant
 * @param hasSucceeded whether a task that frees its slot has succeeded; called under the
 * lock. If it is {@code null}, {@link SilentTenants} may take all slots
 */
public record Tenancy<T>(Function<? super T, String> tenantOf, int maxInFlight,
		@Nullable Predicate<? super T> hasSucceeded, LongSupplier nanoTime) {

}
