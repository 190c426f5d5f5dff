package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.queue.LaneEngine;

/**
 * Lets the call of a {@code @KafkaListener} that runs as a queue wait on its worker
 * thread, where Spring Kafka would wait on the consumer's thread, for example in a
 * back-off. The wait does not count towards the timeout. A pause, a rebalance or a stop
 * ends the wait, and the records are postponed to a later call.
 */
record WorkerWait(HandlerCall call, LaneEngine lane) {

	private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	/**
	 * Returns whether the call may continue, and if so restarts its timeout. It may not
	 * if the lane is paused, an attempt has ended or would exceed {@code max-timeout}, or
	 * the dispatcher has paused or closed the partition of a record (not {@code
	 * isServed()}).
	 */
	boolean tryExtendTimeout() {
		return !Thread.currentThread().isInterrupted() && !this.lane.dispatcher().isPaused()
				&& this.call.attempts()
					.stream()
					.allMatch((attempt) -> !attempt.isDecided()
							&& Objects.requireNonNull(attempt.delivery().queue()).isServed()
							&& attempt.extend(this.lane.limits().timeout()));
	}

	/** Waits for a time. Returns false if the records were postponed instead. */
	boolean sleepOrPostpone(Duration delay) {
		long end = TimeSource.SYSTEM.nanoTime() + TimeUnit.NANOSECONDS.convert(delay);
		return until(() -> TimeSource.SYSTEM.nanoTime() - end >= 0);
	}

	/** Waits for a condition. Returns false if the records were postponed instead. */
	boolean until(BooleanSupplier isOver) {
		while (tryExtendTimeout()) {
			if (isOver.getAsBoolean()) {
				return true;
			}
			LockSupport.parkNanos(STEP_NANOS);
		}
		postponeRecords();
		return false;
	}

	/** Takes all records out of this call, so that they run in a later call. */
	void postponeRecords() {
		for (Attempt attempt : this.call.attempts()) {
			this.call.omit(attempt);
			attempt.postpone();
		}
	}

}
