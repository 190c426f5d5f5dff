package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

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

	/**
	 * Estimates the length of a whole call from {@link #typicalNanos}. That is the age of
	 * calls that still run, which on average are half done. So a call takes about twice
	 * as long, and the rest is a reserve for slower ones.
	 */
	private static final int LENGTH_PER_AGE = 3;

	/**
	 * The median time for which the running calls have had their first permit, or an
	 * earlier median of this drain if that was higher. Unlike a mean, it is not raised by
	 * one slow call.
	 */
	private long typicalNanos;

	/**
	 * Waiters get at least this time, because they may have done a part of their work.
	 */
	private final long halfOfDrainNanos;

	PermitWaiters(Duration drainTimeout) {
		this.halfOfDrainNanos = drainTimeout.toNanos() / 2;
	}

	/** Cancels the waiters if they could no longer finish, and returns their number. */
	int cancelIfLate(List<Delivery> calls, long nowNanos, long leftNanos) {
		List<Attempt> open = calls.stream()
			.flatMap((call) -> Stream.ofNullable(call.attempt()))
			.filter((attempt) -> !attempt.isDecided())
			.toList();
		if (open.stream().noneMatch(PermitWaiters::waitsForFirstPermit)) {
			return 0;
		}
		long[] ages = open.stream()
			.filter((each) -> each.clock().holdsPermit())
			.flatMap((attempt) -> Stream.ofNullable(attempt.clock().firstPermitNanos()))
			.mapToLong((since) -> nowNanos - since)
			.sorted()
			.toArray();
		if (ages.length > 0) {
			this.typicalNanos = Math.max(this.typicalNanos, ages[(ages.length - 1) / 2]);
		}
		int cancelled = 0;
		if (leftNanos < Math.min(this.halfOfDrainNanos, LENGTH_PER_AGE * this.typicalNanos + MARGIN_NANOS)) {
			for (Attempt attempt : open) {
				cancelled += (waitsForFirstPermit(attempt) && attempt.delivery().release()) ? 1 : 0;
			}
		}
		return cancelled;
	}

	private static boolean waitsForFirstPermit(Attempt attempt) {
		return attempt.clock().isWaitingForPermit() && attempt.clock().firstPermitNanos() == null;
	}

}
