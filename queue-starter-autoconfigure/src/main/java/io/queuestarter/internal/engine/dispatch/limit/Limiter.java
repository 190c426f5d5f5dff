package io.queuestarter.internal.engine.dispatch.limit;

import org.jspecify.annotations.Nullable;

/** One answer to the question how many tasks of a lane may run. <em>Thread-safe.</em> */
@FunctionalInterface
public interface Limiter {

	/** Its limit and reason, or null while it is far from holding tasks back. */
	@Nullable SlotLimit limit();

}
