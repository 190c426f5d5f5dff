package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.queue.LaneEngine;

/**
 * Lets a call wait on its worker, as a plain listener waits on its consumer's thread.
 * That time does not count towards the timeout. A pause, a rebalance or a stop ends it.
 *
 * @param call the call
 * @param lane its lane
 */
record WorkerWait(HandlerCall call, LaneEngine lane) {

	private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	/** Whether the call may go on. It then has its whole timeout again. */
	boolean renew() {
		return !Thread.currentThread().isInterrupted() && !this.lane.dispatcher().isPaused()
				&& this.call.attempts()
					.stream()
					.allMatch((attempt) -> !attempt.isDecided()
							&& Objects.requireNonNull(attempt.delivery().queue()).isServed()
							&& attempt.extend(this.lane.limits().timeout()));
	}

	/** Returns false if the records were given back instead. */
	boolean sleep(Duration delay) {
		long end = TimeSource.SYSTEM.nanoTime() + TimeUnit.NANOSECONDS.convert(delay);
		return until(() -> TimeSource.SYSTEM.nanoTime() - end >= 0);
	}

	/** Returns false if the records were given back instead. */
	boolean until(BooleanSupplier isOver) {
		while (renew()) {
			if (isOver.getAsBoolean()) {
				return true;
			}
			LockSupport.parkNanos(STEP_NANOS);
		}
		giveBack();
		return false;
	}

	/** The records run in a later call. */
	void giveBack() {
		for (Attempt attempt : this.call.attempts()) {
			this.call.omit(attempt);
			attempt.postpone();
		}
	}

}
