package io.queuestarter.internal.engine.outage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Detects an outage in a queue with few records or keys, whose circuit breaker never sees
 * enough first attempts to open. Since the last success or pause, it measures for how
 * long records have met an outage. One failing record alone does not count, because it
 * may be a bad record. <em>Thread-safe.</em>
 */
public final class TimeWithoutSuccess {

	/**
	 * Id of the first record that failed, or null. Volatile, so that a success needs no
	 * lock.
	 */
	private volatile @Nullable Object first;

	@GuardedBy("this")
	private long sinceNanos;

	@GuardedBy("this")
	private boolean hasSeveral;

	/** Notes an outage exception or a timeout. */
	public synchronized void failed(Object recordId, long nowNanos) {
		if (this.first == null) {
			this.first = recordId;
			this.sinceNanos = nowNanos;
			this.hasSeveral = false;
		}
		this.hasSeveral |= !recordId.equals(this.first);
	}

	/** The time since the first failure, or 0 unless several records have failed. */
	public synchronized long downNanos(long nowNanos) {
		return (this.first != null && this.hasSeveral) ? nowNanos - this.sinceNanos : 0;
	}

	/**
	 * Forgets a dead-lettered record if no other has failed, so that the next failing
	 * record also counts as the only one.
	 */
	public synchronized void forget(Object recordId) {
		if (recordId.equals(this.first) && !this.hasSeveral) {
			this.first = null;
		}
	}

	/** Starts over, after a success or when a pause starts or ends. */
	void reset() {
		if (this.first != null) {
			this.first = null;
		}
	}

}
