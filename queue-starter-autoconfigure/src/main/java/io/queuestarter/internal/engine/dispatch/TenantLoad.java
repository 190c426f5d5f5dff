package io.queuestarter.internal.engine.dispatch;

/**
 * What a tenant that was recently active asks of a {@link Dispatcher}.
 *
 * @param name name of the tenant
 * @param inFlight its occupied slots
 * @param waiting its tasks without a slot, in queues that are not paused
 * @param slots slots that it has occupied on average, over the last seconds
 * @param callTime time for which its tasks keep their slot
 * @param isNew whether it is too early to tell that time
 */
public record TenantLoad(String name, int inFlight, int waiting, double slots, CallTime callTime, boolean isNew) {

}
