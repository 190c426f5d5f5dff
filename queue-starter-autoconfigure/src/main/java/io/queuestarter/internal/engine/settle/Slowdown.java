package io.queuestarter.internal.engine.settle;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;

/**
 * Lowers the limit for a failure that is a timeout, and logs an overload.
 * <em>Thread-safe.</em>
 */
final class Slowdown {

	private static final Logger LOGGER = LoggerFactory.getLogger(FailureLog.SETTLE);

	private final String queue;

	private final ConcurrencyLimit pace;

	private final TimeSource time;

	private final LogLimit overloads;

	Slowdown(String queue, ConcurrencyLimit pace, TimeSource time) {
		this.queue = queue;
		this.pace = pace;
		this.time = time;
		this.overloads = new LogLimit(time::nanoTime);
	}

	/** Returns whether the attempt timed out because its service is overloaded. */
	boolean after(Attempt attempt, Throwable cause) {
		long now = this.time.nanoTime();
		boolean isTimeout = Timeouts.isAmongCauses(cause)
				|| (!Retries.isWish(cause) && this.pace.isLate(attempt.startedNanos(), now));
		boolean isOverloaded = isTimeout && this.pace.timedOut(attempt.startedNanos(), now);
		if (isOverloaded) {
			this.overloads
				.warn(LOGGER,
						"Queue '{}' seems to overload a service: calls became slower, and now time out. "
								+ "It lowers its limit and recovers by itself; these attempts do not count",
						this.queue);
		}
		return isOverloaded;
	}

}
