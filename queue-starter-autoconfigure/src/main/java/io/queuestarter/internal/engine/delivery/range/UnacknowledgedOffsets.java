package io.queuestarter.internal.engine.delivery.range;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * Holds back the commit of a partition for calls that have returned without an
 * acknowledgement. The ledger counts their records as settled, so any number of them
 * costs no memory. Only the lowest and the highest offset are known; the commit leaves
 * out all between them. <em>Thread-safe.</em>
 */
public final class UnacknowledgedOffsets {

	static final long NONE = Long.MAX_VALUE;

	@GuardedBy("this")
	private long first = NONE;

	@GuardedBy("this")
	private long last = -1;

	/** Call it before the record is settled. */
	public synchronized void add(long offset) {
		this.first = Math.min(this.first, offset);
		this.last = Math.max(this.last, offset);
	}

	/** Covers the offsets up to this one that were added so far. */
	public synchronized void acknowledge(long offset) {
		if (offset >= this.last) {
			this.first = NONE;
			this.last = -1;
		}
		else {
			this.first = Math.max(this.first, offset + 1);
		}
	}

	/** The offset that no commit may pass, or {@link Long#MAX_VALUE}. */
	public synchronized long first() {
		return this.first;
	}

	/** Cuts off progress that was read before this call. */
	Progress limit(Progress progress) {
		long end = first();
		return (end == NONE) ? progress : new Progress(Math.min(progress.watermark(), end), progress.above().below(end),
				progress.leaderEpoch(), progress.mark());
	}

}
