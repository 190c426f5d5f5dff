package io.queuestarter.testkit;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Where handlers of a test wait until they are released. <em>Thread-safe.</em>
 */
public final class Hold {

	private final long limitNanos;

	private final CountDownLatch latch = new CountDownLatch(1);

	private final AtomicInteger arrived = new AtomicInteger();

	/** Fails handlers that wait for a minute. */
	public Hold() {
		this(Duration.ofMinutes(1));
	}

	/** Fails handlers that wait for this long. */
	public Hold(Duration limit) {
		this.limitNanos = limit.toNanos();
	}

	/** Waits to be released. */
	public void await() throws InterruptedException {
		this.arrived.incrementAndGet();
		if (!this.latch.await(this.limitNanos, TimeUnit.NANOSECONDS)) {
			throw new IllegalStateException("Never released");
		}
	}

	/** Waits to be released, whoever interrupts. */
	public void awaitStubbornly() {
		this.arrived.incrementAndGet();
		long start = System.nanoTime();
		boolean released = false;
		while (!released) {
			try {
				released = this.latch.await(this.limitNanos, TimeUnit.NANOSECONDS);
				if (System.nanoTime() - start > this.limitNanos) {
					throw new IllegalStateException("Never released");
				}
			}
			catch (InterruptedException ex) {
				// That is what the test is about.
			}
		}
	}

	/** Lets all go that wait or will. */
	public void release() {
		this.latch.countDown();
	}

	/** Number of handlers that came here. */
	public int arrived() {
		return this.arrived.get();
	}

	/** Waits until so many handlers came here. */
	public void awaitArrived(int count) {
		QueueApp.eventually().until(() -> this.arrived.get() >= count);
	}

}
