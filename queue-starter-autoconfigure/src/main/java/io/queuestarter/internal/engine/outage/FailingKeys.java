package io.queuestarter.internal.engine.outage;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The keys of an ordered queue that have begun to fail since the last success. Only one
 * record of each key can fail at a time, so a broken handler may never reach the 200
 * records of a {@link FailureRow}. <em>Thread-safe.</em>
 * <p>
 * Calls count in the order of their starts. A call that was running when the handler
 * broke may succeed after the first failures, and so does not end them.
 */
final class FailingKeys {

	/** So many keys are unlikely to have a bad record each. */
	private static final int MANY = 10;

	/** The latest keys, because a success removes the earliest first. */
	@GuardedBy("this")
	private final Map<Object, Start> keys = new LinkedHashMap<>();

	/** Volatile, so that a success needs no lock. */
	private volatile boolean isEmpty = true;

	@GuardedBy("this")
	private long sinceNanos;

	synchronized void failed(Object key, long startedNanos, long startNumber, long nowNanos) {
		if (this.keys.isEmpty()) {
			this.sinceNanos = nowNanos;
			this.isEmpty = false;
		}
		this.keys.put(key, new Start(startedNanos, startNumber));
		if (this.keys.size() > MANY) {
			this.keys.values().remove(Collections.min(this.keys.values()));
		}
	}

	/** The time since the first failure, or -1 while fewer than ten keys have failed. */
	synchronized long failingNanos(long nowNanos) {
		return (this.keys.size() >= MANY) ? nowNanos - this.sinceNanos : -1;
	}

	void succeeded(long startedNanos, long startNumber) {
		if (!this.isEmpty) {
			forgetBefore(new Start(startedNanos, startNumber));
		}
	}

	private synchronized void forgetBefore(Start success) {
		this.keys.values().removeIf((failure) -> failure.compareTo(success) < 0);
		this.isEmpty = this.keys.isEmpty();
	}

	/** The start of a call. The number decides if the clock has not moved. */
	private record Start(long nanos, long number) implements Comparable<Start> {

		@Override
		public int compareTo(Start other) {
			return (this.nanos != other.nanos) ? Long.signum(this.nanos - other.nanos)
					: Long.compare(this.number, other.number);
		}

	}

}
