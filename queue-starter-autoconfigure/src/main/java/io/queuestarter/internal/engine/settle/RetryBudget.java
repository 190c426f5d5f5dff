package io.queuestarter.internal.engine.settle;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Spreads the retries of a lane over a longer time while many of them fail. If a service
 * is down for half of a backlog, no pause begins. The quick first retries of its records
 * would then take the processors from the other half. <em>Thread-safe.</em>
 * <p>
 * Each retry that meets an outage again adds 5 ms to a debt, which passing time pays off.
 * So the debt grows above 200 such retries a second. The first 1,000 are free.
 */
final class RetryBudget {

	private static final long COST_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	private static final long FREE_NANOS = 1_000 * COST_NANOS;

	/** Limits how late a record is once its service is back. */
	private static final long MAX_SPREAD_NANOS = TimeUnit.MINUTES.toNanos(1);

	/** When the debt will be paid off. */
	private final AtomicLong paidNanos;

	RetryBudget(long nowNanos) {
		this.paidNanos = new AtomicLong(nowNanos);
	}

	void retryFailed(long nowNanos) {
		this.paidNanos.updateAndGet((paid) -> nowNanos
				+ Math.min(Math.max(0, paid - nowNanos) + COST_NANOS, FREE_NANOS + MAX_SPREAD_NANOS));
	}

	/** The time over which further retries are spread; 0 within the budget. */
	long spreadNanos(long nowNanos) {
		return Math.max(0, this.paidNanos.get() - nowNanos - FREE_NANOS);
	}

}
