package io.queuestarter.internal.base.lock;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lock for very short critical sections. A waiting thread spins for a few microseconds
 * before it parks. <em>Thread-safe.</em>
 */
/*
 * Parking and waking a thread costs several times more than these critical sections. The
 * lock owner pays for the wake-up: with two busy cores, that was a quarter of the cost of
 * a record. The spin is short because the owner may have lost its core.
 */
public final class BriefLock extends ReentrantLock {

	private static final long serialVersionUID = 1L;

	/** Spinning is useless on a single core, because the owner cannot run meanwhile. */
	private static final int MAX_SPINS = (Runtime.getRuntime().availableProcessors() > 1) ? 100 : 0;

	@Override
	public void lock() {
		if (!tryBriefly()) {
			super.lock();
		}
	}

	/** Runs an action while holding the lock. */
	public void run(Runnable action) {
		lock();
		try {
			action.run();
		}
		finally {
			unlock();
		}
	}

	/** Computes a value while holding the lock. */
	public <T> T get(Supplier<T> value) {
		lock();
		try {
			return value.get();
		}
		finally {
			unlock();
		}
	}

	/**
	 * Tries to take the lock, spinning for a few microseconds.
	 * @return {@code false} if the lock is still held
	 */
	public boolean tryBriefly() {
		boolean taken = tryLock();
		for (int spin = 0; spin < MAX_SPINS && !taken; spin++) {
			Thread.onSpinWait();
			taken = tryLock();
		}
		return taken;
	}

}
