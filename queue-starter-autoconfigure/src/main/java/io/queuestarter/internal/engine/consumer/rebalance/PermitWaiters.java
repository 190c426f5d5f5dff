package io.queuestarter.internal.engine.consumer.rebalance;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Cancels the calls that still wait for their first permit of a connection pool when a
 * {@link Drain} has too little time left for them. Hundreds may wait. If they kept
 * starting, the timeout would always interrupt some in the middle of their work.
 * <em>Consumer thread only.</em>
 */
final class PermitWaiters {

	private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/** The longest time for which a call was seen to run after its first permit. */
	private long longestNanos;

	/** Cancels the waiters unless twice that time is left, and returns their number. */
	int cancelIfLate(List<Delivery> calls, long nowNanos, long leftNanos) {
		int cancelled = 0;
		for (Delivery call : calls) {
			Attempt attempt = call.attempt();
			if (attempt == null || attempt.isDecided()) {
				continue;
			}
			Long since = attempt.firstPermitNanos();
			if (since != null) {
				this.longestNanos = Math.max(this.longestNanos, nowNanos - since);
			}
			else if (attempt.isWaitingForPermit() && leftNanos < 2 * this.longestNanos + MARGIN_NANOS
					&& call.release()) {
				cancelled++;
			}
		}
		return cancelled;
	}

}
