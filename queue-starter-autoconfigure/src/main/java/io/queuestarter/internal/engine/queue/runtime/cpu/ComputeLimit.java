package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * How many calls of a lane may begin: its share of the processors, plus two for each call
 * that waits. <em>Thread-safe</em>, if only one thread updates it.
 */
/*
 * If all calls compute, the limit is the share. If all wait, it doubles with each sample.
 * It falls only while computing calls fill the share, so a lane whose calls wait goes
 * through these steps once.
 *
 * Calls that first wait and then compute would all begin before any of them computes. So
 * calls beyond the share also begin at the pace at which the processors can finish them:
 * a little over 20 a second, if each costs 100 ms and there are two processors. The cost
 * of the first calls is unknown, so few of them begin, unless they wait for long.
 */
final class ComputeLimit {

	/**
	 * Computing calls for each processor that a lane may have beyond its share, if its
	 * calls also wait. They keep the processors busy while new calls still wait.
	 */
	private static final int SURPLUS = 8;

	private static final int SURPLUS_PER_WAITING = 4;

	/** Cheaper calls are not paced, because samples cannot measure them. */
	private static final long MIN_PACED_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

	/** Samples miss many calls that cost less, so their estimate is smoothed. */
	private static final long MIN_EXACT_NANOS = 2 * ProcessorWatch.SAMPLE_NANOS;

	private static final int SMOOTHED_SAMPLES = 32;

	/** So much work may wait for each processor, however many calls that are. */
	private static final long TOLERATED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	private static final long MIN_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** For how long the first calls may wait before all others begin, too. */
	private static final long TRIAL_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

	private static final int UNPACED = Integer.MAX_VALUE;

	private final int processors;

	private final CallCosts costs;

	private final UnusualCalls unusualCalls = new UnusualCalls();

	/** Calls that the pace allows now. */
	private final AtomicInteger starts = new AtomicInteger(UNPACED);

	/** Volatile; so many calls may always run. */
	private volatile int floor;

	/** Volatile; written by the updating thread. */
	private volatile int limit;

	/** The fraction of a start that the last update left over; updating thread only. */
	private double partialStart;

	/** For how long all calls have waited; updating thread only. */
	private long idleNanos;

	/** Estimated processor time of a call; updating thread only. */
	private long costNanos;

	ComputeLimit(int processors, CallCosts costs) {
		this.processors = processors;
		this.costs = costs;
		this.floor = processors;
		this.limit = processors;
	}

	/** Number of calls that may begin beside the running calls. */
	int room(int running) {
		return Math.max(0, Math.max(this.floor - running, Math.min(this.limit - running, this.starts.get())));
	}

	void callBegins() {
		this.unusualCalls.callBegins();
		if (this.starts.get() != UNPACED) {
			this.starts.updateAndGet((left) -> (left != UNPACED) ? Math.max(0, left - 1) : left);
		}
	}

	/**
	 * Follows a sample.
	 * @param share processors for this lane, at least 1
	 * @param isHolding whether calls were held back since the last sample
	 * @param nanos time since the last sample
	 */
	void update(LaneSample sample, int share, boolean isHolding, long nanos) {
		int least = share + sample.overdue + this.unusualCalls.uncounted(sample, share, isHolding, nanos);
		long cost = estimateCost();
		int waiting = sample.waiting();
		boolean isTrial = !this.costs.isKnown() && sample.longestWaitNanos < TRIAL_NANOS;
		int next = Math.max(this.limit, least + (isTrial ? Math.min(2 * waiting, SURPLUS * share) : 2 * waiting));
		if (sample.computing >= least) {
			// By Little's law, so many calls wait on average. Calls tend to move in step,
			// so one sample may show none of them.
			double usual = (cost >= MIN_PACED_NANOS) ? (double) share * this.costs.waitNanos() / cost : 0;
			double others = Math.max(usual, sample.workers - sample.computing);
			double surplus = Math.min(SURPLUS_PER_WAITING * Math.max(usual, waiting), (double) SURPLUS * share);
			next = (int) Math.min(next, least + Math.round(others + surplus));
		}
		this.floor = least;
		this.limit = next;
		this.idleNanos = (sample.running.size() == sample.overdue && waiting > 0) ? this.idleNanos + nanos : 0;
		pace(cost, sample.computing - least, nanos);
	}

	private long estimateCost() {
		long measured = this.costs.lowMeanNanos();
		boolean isSmoothed = this.costNanos >= MIN_PACED_NANOS && Math.max(measured, this.costNanos) < MIN_EXACT_NANOS;
		this.costNanos += (measured - this.costNanos) / (isSmoothed ? SMOOTHED_SAMPLES : 1);
		return this.costNanos;
	}

	private void pace(long cost, int surplus, long nanos) {
		// If calls wait much longer than those that were measured, they are of another
		// kind.
		if (cost < MIN_PACED_NANOS || this.idleNanos > MIN_IDLE_NANOS + 2 * this.costs.waitNanos()) {
			this.starts.set(UNPACED);
			return;
		}
		// The estimate of the cost is low, so the pace falls if calls pile up.
		double tolerated = this.processors * Math.max(SURPLUS, (double) TOLERATED_NANOS / cost);
		double brake = Math.min(1, tolerated / Math.max(1, surplus));
		double earned = this.partialStart + brake * nanos * this.processors / cost;
		int whole = (int) earned;
		this.partialStart = earned - whole;
		this.starts.updateAndGet((left) -> Math.min(left, 2 * this.processors) + whole);
	}

}
