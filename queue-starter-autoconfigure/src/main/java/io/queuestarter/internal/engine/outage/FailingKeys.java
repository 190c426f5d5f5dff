package io.queuestarter.internal.engine.outage;

import java.util.HashSet;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The keys of an ordered queue that have failed since the last success. Only one record
 * of each key can fail at a time, so a broken handler may never reach the 200 records of
 * a {@link FailureRow}. Retries count, too, because a call that was running when the
 * handler broke may succeed after the first failures. <em>Thread-safe.</em>
 */
final class FailingKeys {

	/** So many keys are unlikely to have a bad record each. */
	private static final int MANY = 10;

	@GuardedBy("this")
	private final Set<Object> keys = new HashSet<>();

	/** Volatile, so that a success needs no lock. */
	private volatile boolean isEmpty = true;

	@GuardedBy("this")
	private long sinceNanos;

	synchronized void failed(Object key, long nowNanos) {
		if (this.keys.isEmpty()) {
			this.sinceNanos = nowNanos;
			this.isEmpty = false;
		}
		if (this.keys.size() < MANY) {
			this.keys.add(key);
		}
	}

	/** The time since the first failure, or -1 while fewer than ten keys have failed. */
	synchronized long failingNanos(long nowNanos) {
		return (this.keys.size() >= MANY) ? nowNanos - this.sinceNanos : -1;
	}

	void succeeded() {
		if (!this.isEmpty) {
			clear();
		}
	}

	private synchronized void clear() {
		this.keys.clear();
		this.isEmpty = true;
	}

}
