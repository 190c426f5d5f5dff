package io.queuestarter.internal.engine.queue.runtime;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets the workers of many queues take turns on the processors. With a backlog in
 * hundreds of queues, they would otherwise starve commits, commands and probes.
 * <em>Thread-safe.</em>
 */
public final class CpuLimiter {

	private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

	private static final long STUCK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Turns only save processor time, so a worker may as well continue without one. */
	private static final long PATIENCE_MILLIS = 5000;

	private final Semaphore free;

	private final LongSupplier nanoTime;

	/** Start of each running turn. Whoever removes one releases its permit. */
	private final Map<Thread, Long> turns = new ConcurrentHashMap<>();

	CpuLimiter(int count, LongSupplier nanoTime) {
		this.free = new Semaphore(count, true);
		this.nanoTime = nanoTime;
	}

	/**
	 * Called before each record: waits for a turn, unless the worker's last one still
	 * lasts.
	 */
	public void enter() {
		Long since = this.turns.get(Thread.currentThread());
		if (since != null && this.nanoTime.getAsLong() - since < TURN_NANOS) {
			return;
		}
		leave();
		try {
			if (this.free.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
				this.turns.put(Thread.currentThread(), this.nanoTime.getAsLong());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Waits until the workers that wait now have had their turn, but takes no turn. It
	 * returns at once while processors are free.
	 */
	public void waitBehindWorkers(long mostNanos) {
		try {
			if (this.free.hasQueuedThreads() && this.free.tryAcquire(mostNanos, TimeUnit.NANOSECONDS)) {
				this.free.release();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/** Called when a worker has no further record. */
	public void leave() {
		if (this.turns.remove(Thread.currentThread()) != null) {
			this.free.release();
		}
	}

	/** Ends the turns of workers that are blocked, for example in a DNS lookup. */
	public void look() {
		long now = this.nanoTime.getAsLong();
		this.turns.forEach((worker, since) -> {
			if (now - since > STUCK_NANOS && this.turns.remove(worker, since)) {
				this.free.release();
			}
		});
	}

}
