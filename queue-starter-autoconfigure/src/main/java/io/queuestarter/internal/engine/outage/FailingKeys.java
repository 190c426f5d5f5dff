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
 * Records count in the order of their first starts. One that had started when the handler
 * broke may succeed after the first failures, and so does not end them.
 * <p>
 * No later record can speak for the bad ones at the end of a burst. So keys that were
 * read before the last success count only if many records wait for a key, as they soon do
 * if a handler breaks in a backlog.
 * <p>
 * A success speaks for only four keys. If 50 more have failed, they count anyway.
 */
final class FailingKeys {

	/** So many keys are unlikely to have a bad record each. */
	private static final int MANY = 10;

	private static final int KEYS_PER_SUCCESS = 4;

	private static final int OVERWHELMING = 50;

	/** Bounds the successes that it takes to forget a broken handler. */
	private static final int MAX_EXCESS = 200;

	private static final long NEVER = Long.MIN_VALUE;

	/** The latest keys, because a success removes the earliest first. */
	@GuardedBy("this")
	private final Map<Object, RecordStart> keys = new LinkedHashMap<>();

	/** The failed keys for which no success speaks. */
	@GuardedBy("this")
	private int excess;

	/** Volatile, so that a success needs no lock. */
	private volatile boolean isEmpty = true;

	/** Volatile; end of the last successful call. Threads may race to set it. */
	private volatile long successNanos = NEVER;

	/** By the lane's clock. */
	@GuardedBy("this")
	private long sinceNanos;

	synchronized void failed(Object key, RecordStart start, long laneNanos) {
		if (this.isEmpty) {
			this.sinceNanos = laneNanos;
			this.isEmpty = false;
		}
		if (this.keys.put(key, start) == null) {
			this.excess = Math.min(MAX_EXCESS, this.excess + 1);
		}
		if (this.keys.size() > MANY) {
			this.keys.values().remove(Collections.min(this.keys.values(), RecordStart::compareStart));
		}
	}

	/**
	 * The time since the first failure or the last success, whichever is later; -1 while
	 * fewer than ten keys count.
	 * @param followers number of records that wait for a key
	 */
	synchronized long failingNanos(int followers, long laneNanos, long nowNanos) {
		long success = this.successNanos;
		boolean isEndOfBurst = success != NEVER && followers < MANY
				&& this.keys.values().stream().anyMatch((start) -> start.admittedNanos() - success <= 0);
		if (this.excess < OVERWHELMING && (this.keys.size() < MANY || isEndOfBurst)) {
			return -1;
		}
		return Math.min(laneNanos - this.sinceNanos, (success != NEVER) ? nowNanos - success : Long.MAX_VALUE);
	}

	/** A record was taken for bad, so the excess must not pause later ones. */
	synchronized void givenUp() {
		this.excess = 0;
	}

	void succeeded(RecordStart start, long nowNanos) {
		this.successNanos = nowNanos;
		if (!this.isEmpty) {
			forgetUpTo(start);
		}
	}

	private synchronized void forgetUpTo(RecordStart success) {
		this.keys.values().removeIf((failure) -> failure.compareStart(success) <= 0);
		this.excess = Math.max(0, this.excess - KEYS_PER_SUCCESS);
		this.isEmpty = this.keys.isEmpty() && this.excess == 0;
	}

}
