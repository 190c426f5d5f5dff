package io.queuestarter.internal.engine.dispatch;

/**
 * A snapshot of the load that one recently active scope puts on a {@link Dispatcher}. It
 * shows which scopes delay others.
 *
 * @param inFlight the scope's occupied slots
 * @param waiting its tasks without a slot, in queues that are not paused
 * @param callNanos time for which its tasks keep their slot; at most two seconds
 * @param isNew whether the scope became active so recently that its call time is not
 * reliable
 * @param perSecond tasks that it has started per second, over the last seconds
 */
public record ShareLoad(String name, int inFlight, int waiting, double callNanos, boolean isNew, double perSecond) {

	/** Maximum number of remembered scopes that have no task in flight. */
	public static final int MAX_IDLE = 256;

}
