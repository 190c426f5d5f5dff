package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/** Holds the records of a lane during their retry delays. <em>Thread-safe.</em> */
final class RetryDelays {

	private final ScheduledExecutorService timer;

	private final Consumer<Delivery> dispatch;

	private final AtomicInteger waiting = new AtomicInteger();

	RetryDelays(ScheduledExecutorService timer, Consumer<Delivery> dispatch) {
		this.timer = timer;
		this.dispatch = dispatch;
	}

	void schedule(Delivery delivery, Duration delay) {
		Wait wait = new Wait(delivery);
		// Must precede the timer, which may start the next retry delay.
		delivery.onRelease(wait::cancel);
		try {
			wait.timer = this.timer.schedule(wait, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			// The application is closing, so the record runs again after the restart.
			delivery.release();
		}
		// The record may have left its retry delay before the timer was set.
		if (delivery.state() != DeliveryState.WAITING) {
			wait.cancel();
		}
	}

	int waiting() {
		return this.waiting.get();
	}

	/** One retry delay. Ends once, by the timer or by a cancellation. */
	private final class Wait implements Runnable {

		private final Delivery delivery;

		private final AtomicBoolean over = new AtomicBoolean();

		/** Volatile; written by the scheduling thread. */
		private volatile @Nullable Future<?> timer;

		Wait(Delivery delivery) {
			this.delivery = delivery;
			RetryDelays.this.waiting.incrementAndGet();
		}

		private void end() {
			if (!this.over.getAndSet(true)) {
				RetryDelays.this.waiting.decrementAndGet();
			}
		}

		void cancel() {
			end();
			Future<?> current = this.timer;
			if (current != null) {
				current.cancel(false);
			}
		}

		@Override
		public void run() {
			end();
			RetryDelays.this.dispatch.accept(this.delivery);
		}

	}

}
