package io.queuestarter.internal.engine.consumer.client;

import java.util.concurrent.locks.LockSupport;

import org.jspecify.annotations.Nullable;

/**
 * Wakes the consumer thread when there is work. A signal without a waiting thread ends
 * the next wait at once. <em>Thread-safe</em>; only one thread may wait at a time.
 */
public class ConsumerSignal {

	private volatile @Nullable Thread waiter;

	private volatile boolean raised;

	/**
	 * Ends the current wait, or the next one.
	 */
	public void raise() {
		this.raised = true;
		Thread thread = this.waiter;
		if (thread != null) {
			LockSupport.unpark(thread);
		}
	}

	/**
	 * Waits for a signal, at most for the given time. May return early without a signal.
	 */
	public void await(long nanos) {
		this.waiter = Thread.currentThread();
		if (!this.raised) {
			LockSupport.parkNanos(this, nanos);
		}
		this.waiter = null;
		this.raised = false;
	}

}
