package io.queuestarter.internal.engine.settle;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.FailedAttempts;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.failure.AttemptFailure;

/**
 * Tells a service that gets too many calls from one that throttles certain records, such
 * as those of an account whose quota is spent. A lower limit would not help these, and
 * would slow all others. <em>Thread-safe.</em>
 * <p>
 * A busy service accepts a retry as readily as a new record. So throttling counts as
 * <em>selective</em> if no throttled record has succeeded for five seconds, while 20
 * others have.
 */
final class Throttling {

	private static final long MIN_NANOS = TimeUnit.SECONDS.toNanos(5);

	private static final int MIN_SUCCESSES = 20;

	/** Null until a retry is throttled, and again when a throttled record succeeds. */
	private final AtomicReference<@Nullable Period> period = new AtomicReference<>();

	private final Runnable restoreLimit;

	Throttling(Runnable restoreLimit) {
		this.restoreLimit = restoreLimit;
	}

	void succeeded(Attempt attempt) {
		Period current = this.period.get();
		if (current == null) {
			return;
		}
		if (attempt.delivery().hasFailed() && attempt.delivery().failedAttempts().wasThrottled()) {
			this.period.set(null);
		}
		else if (attempt.clock().startedNanos() - current.sinceNanos >= 0 && current.successes.get() < MIN_SUCCESSES) {
			current.successes.incrementAndGet();
		}
	}

	/** Returns the failure, but as a mere outage if its throttling is selective. */
	AttemptFailure check(Attempt attempt, AttemptFailure failure, long nowNanos) {
		if (!failure.isThrottled()) {
			return failure;
		}
		FailedAttempts failures = attempt.delivery().failedAttempts();
		if (failures.wasThrottled()) {
			this.period.compareAndSet(null, new Period(nowNanos, new AtomicInteger(), new AtomicBoolean()));
		}
		failures.throttled();
		Period current = this.period.get();
		if (current == null || nowNanos - current.sinceNanos < MIN_NANOS || current.successes.get() < MIN_SUCCESSES) {
			return failure;
		}
		if (!current.isLimitRestored.getAndSet(true)) {
			this.restoreLimit.run();
		}
		return new AttemptFailure(failure.kind(), failure.reason(), failure.error(), failure.delay(),
				failure.isAnyTimeout(), false);
	}

	private record Period(long sinceNanos, AtomicInteger successes, AtomicBoolean isLimitRestored) {
	}

}
