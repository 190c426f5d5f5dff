package io.queuestarter.internal.engine.queue;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.internal.engine.handler.pool.PoolUser;

/**
 * What the limit of a lane claims of a connection pool. An operator who lowers the limit
 * claims no more than before. <em>Thread-safe.</em>
 */
final class LanePoolUser implements PoolUser {

	private static final Logger LOGGER = LoggerFactory.getLogger(LanePoolUser.class);

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	private final String queue;

	private final IntSupplier calls;

	private final IntSupplier earlierCalls;

	private final BooleanSupplier isLowered;

	/**
	 * Creates the claim. The numbers are 0 for the default.
	 * @param calls the parallel calls that are set now
	 * @param earlierCalls those before an operator lowered the limit
	 * @param isLowered whether an operator has lowered the limit
	 */
	LanePoolUser(String queue, IntSupplier calls, IntSupplier earlierCalls, BooleanSupplier isLowered) {
		this.queue = queue;
		this.calls = calls;
		this.earlierCalls = earlierCalls;
		this.isLowered = isLowered;
	}

	@Override
	public int fittingCalls(int poolSize) {
		int current = fitting(this.calls.getAsInt(), poolSize);
		return (current > 0 && this.isLowered.getAsBoolean())
				? Math.min(current, fitting(this.earlierCalls.getAsInt(), poolSize)) : current;
	}

	private static int fitting(int calls, int poolSize) {
		return (calls <= poolSize) ? calls : 0;
	}

	@Override
	public void uses(ConnectionPool pool) {
		int size = pool.size();
		if (size > 1 && !this.hasWarned.get() && fittingCalls(size) == size && !this.hasWarned.getAndSet(true)) {
			LOGGER.warn(
					"Queue '{}' may take all {} connections of a database pool, because its dispatch.max-in-flight allows as many calls. "
							+ "Web requests then wait behind a backlog. Remove that limit, or lower it to {} calls",
					this.queue, size, ConnectionPool.handlerShareOf(size));
		}
	}

}
