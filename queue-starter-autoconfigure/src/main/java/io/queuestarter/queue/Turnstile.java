package io.queuestarter.queue;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lets the workers of many queues take turns on the processors. With a backlog in
 * hundreds of queues, they would otherwise starve commits, commands and probes.
 * <em>Thread-safe.</em>
 */
/*
 * It only saves processor time, so it never insists. A worker may block in its turn, for
 * example in a DNS lookup. If no turn has begun for a while, others pass without one.
 */
final class Turnstile {

	private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

	private static final long STUCK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private static final long PATIENCE_MILLIS = 2000;

	private final Semaphore turns;

	/** Volatile; start of the latest turn. */
	private volatile long latestNanos;

	private final ThreadLocal<Turn> current = ThreadLocal.withInitial(Turn::new);

	Turnstile(int turns) {
		this.turns = new Semaphore(turns, true);
	}

	/**
	 * Called before each record: waits for a turn, unless the worker's last one still
	 * lasts.
	 */
	void enter() {
		Turn turn = this.current.get();
		long now = System.nanoTime();
		if (turn.isHeld && now - turn.sinceNanos < TURN_NANOS) {
			return;
		}
		leave();
		if (this.turns.availablePermits() == 0 && now - this.latestNanos > STUCK_NANOS) {
			return;
		}
		try {
			turn.isHeld = this.turns.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		if (turn.isHeld) {
			turn.sinceNanos = System.nanoTime();
			this.latestNanos = turn.sinceNanos;
		}
	}

	/** Called when a worker has no further record. */
	void leave() {
		Turn turn = this.current.get();
		if (turn.isHeld) {
			turn.isHeld = false;
			this.turns.release();
		}
	}

	private static final class Turn {

		private boolean isHeld;

		private long sinceNanos;

	}

}
