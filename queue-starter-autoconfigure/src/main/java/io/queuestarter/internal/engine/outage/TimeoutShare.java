package io.queuestarter.internal.engine.outage;

import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Measures the share of records that time out. If it is high, the service behind some
 * records hangs although other records succeed, so the timeouts are not the fault of
 * their records. <em>Thread-safe.</em>
 */
/*
 * Records are numbered in the order in which they start, so the share does not depend on
 * the rate. A span of records is allowed one timeout for every forty records, plus seven.
 * Every span from an earlier timeout to the last one is checked, and the share is high if
 * any span has too many. For example, the span from 100 to 300 allows 5 + 7 timeouts, so
 * 13 make the share high. So do 8 in a row, because their short span allows only 7.
 *
 * The share does not decay with time while these records keep timing out, because without
 * new records nothing is known of the service. It ends when the records succeed, or after
 * a long run of new records without a timeout. Times are those of Circuit.workingNanos,
 * which stops during pauses.
 */
public final class TimeoutShare {

	/**
	 * The tolerated share. It lies between one in a hundred, which is taken for bad
	 * records, and one in twenty, which is taken for an outage.
	 */
	private static final int ONE_IN = 40;

	/**
	 * Extra timeouts that are tolerated. If one record in a hundred times out, chance
	 * exceeds this margin about once in 70,000 timeouts.
	 */
	private static final int MARGIN = 7;

	private static final int MAX_REMEMBERED = 200;

	/**
	 * A run of records without a timeout shows a recovery if it is this many times as
	 * long as the usual run.
	 */
	private static final int LONG_RUN = 8;

	/**
	 * Timeouts are forgotten after this time without a further timeout. It is twice the
	 * longest default retry delay, so their records are no longer being retried here.
	 */
	private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(10);

	private final AtomicLong started = new AtomicLong();

	/** Weight of the latest records that have timed out and not succeeded, by number. */
	@GuardedBy("this")
	private final NavigableMap<Long, Integer> weightsByNumber = new TreeMap<>();

	/**
	 * Average number of records per timeout, in the span that exceeds the tolerated share
	 * most.
	 */
	@GuardedBy("this")
	private long usualRun;

	/** The record number at which the current run without a timeout began. */
	@GuardedBy("this")
	private long runFrom;

	/**
	 * Whether the current run is long enough to end the high share, unless one of its
	 * records still times out.
	 */
	@GuardedBy("this")
	private boolean hasLongRun;

	/** Whether new records waited for any ordering key at the last repeated timeout. */
	@GuardedBy("this")
	private boolean blocksOthers;

	/** Duration of the last attempt that timed out. */
	@GuardedBy("this")
	private long timeoutNanos;

	/** Time at which all timeouts are forgotten. */
	@GuardedBy("this")
	private long forgetNanos;

	/**
	 * Since when the share is high, or null. Volatile, so that a queue without timeouts
	 * needs no lock.
	 */
	private volatile @Nullable Instant since;

	private final TimeSource time;

	TimeoutShare(TimeSource time) {
		this.time = time;
	}

	/**
	 * Counts a record that starts for the first time.
	 * @return its number
	 */
	public long started() {
		return this.started.incrementAndGet();
	}

	/**
	 * Notes the first timeout of a record.
	 * @param number result of {@link #started()}
	 * @param weight how many timeouts this one counts as, usually 1. It is more if the
	 * same ordering key, or a tenant at its limit, hangs again. The timeout then also
	 * represents the records that wait behind it, which cannot start and so cannot time
	 * out
	 */
	public synchronized void timedOut(long number, int weight, long tookNanos, long nowNanos) {
		forgetIfDue(nowNanos);
		this.weightsByNumber.put(number, weight);
		if (this.weightsByNumber.size() > MAX_REMEMBERED) {
			this.weightsByNumber.pollFirstEntry();
		}
		this.timeoutNanos = tookNanos;
		restartRun(nowNanos);
		assess();
	}

	/** Whether a record has timed out recently, and has not succeeded since. */
	public synchronized boolean hasTimedOut(long number) {
		return this.weightsByNumber.containsKey(number);
	}

	/** A record that has called no service does not prolong the run without a timeout. */
	synchronized void notCalled() {
		this.runFrom = Math.min(this.runFrom + 1, this.started.get());
	}

	/** Starts the run of records without a timeout anew. */
	synchronized void restartRun(long nowNanos) {
		this.runFrom = this.started.get();
		this.hasLongRun = false;
		this.forgetNanos = nowNanos + this.timeoutNanos + FORGET_NANOS;
	}

	/**
	 * Notes a further timeout of a record.
	 * @param blocks whether new records wait for their key, and so cannot time out
	 */
	public synchronized void timedOutAgain(boolean blocks, long tookNanos, long nowNanos) {
		this.blocksOthers = blocks;
		this.timeoutNanos = tookNanos;
		this.hasLongRun &= !blocks;
		if (!this.hasLongRun) {
			this.forgetNanos = nowNanos + tookNanos + FORGET_NANOS;
		}
	}

	/**
	 * Notes that a record has succeeded after a timeout.
	 * @param number result of {@link #started()}
	 */
	public synchronized void recovered(long number) {
		if (this.weightsByNumber.remove(number) != null) {
			assess();
		}
	}

	/** Since when the share is high, or null. */
	@Nullable Instant highSince(long nowNanos) {
		if (this.since != null) {
			forgetIfDue(nowNanos);
		}
		return this.since;
	}

	private synchronized void forgetIfDue(long nowNanos) {
		// A long run shows no recovery while records wait for a hanging key, because the
		// records that would time out do not start.
		if (this.since != null && !this.hasLongRun && !this.blocksOthers
				&& this.started.get() - this.runFrom > Math.max(ONE_IN, LONG_RUN * this.usualRun)) {
			this.hasLongRun = true;
			// Wait for one and a half timeouts, because the records of the run may still
			// time out.
			this.forgetNanos = Math.min(this.forgetNanos - nowNanos, this.timeoutNanos * 3 / 2) + nowNanos;
		}
		if (nowNanos - this.forgetNanos > 0) {
			this.weightsByNumber.clear();
			assess();
		}
	}

	/**
	 * Decides whether the share is high. The excess is counted in fortieths of a timeout.
	 */
	@GuardedBy("this")
	private void assess() {
		long maxExcess = 0;
		long timeouts = 0;
		for (Map.Entry<Long, Integer> first : this.weightsByNumber.descendingMap().entrySet()) {
			long records = this.weightsByNumber.lastKey() - first.getKey();
			timeouts += first.getValue();
			if (timeouts * ONE_IN - records > maxExcess) {
				maxExcess = timeouts * ONE_IN - records;
				this.usualRun = records / timeouts + 1;
			}
		}
		this.since = (maxExcess > MARGIN * ONE_IN) ? Objects.requireNonNullElseGet(this.since, this.time::now) : null;
	}

}
