package io.queuestarter.internal.engine.outage;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The other work of a {@link Circuit}, which may yet show that its service is up. The
 * circuit asks only when it is about to pause.
 */
public interface Traffic {

	/**
	 * Counts the running calls that started no later than a time, and whose records have
	 * not failed before.
	 * @param tenant their tenant, or {@code null} for all
	 */
	int runningSince(long nanos, @Nullable String tenant);

	/** The tenants of the lane that have had a slot lately. */
	List<String> activeTenants();

}
