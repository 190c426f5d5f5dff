package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Counts what the workers of a lane do at one moment. <em>Not thread-safe.</em> */
final class LaneSample {

	/** A call is unusual if it has cost this much more than twice the median. */
	private static final long UNUSUAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

	private final long medianCostNanos;

	final long timeoutNanos;

	int workers;

	final List<WatchedWorker> running = new ArrayList<>();

	/** Workers that also ran in the sample before, in the same call. */
	int computing;

	/** Computing workers whose call is older than the timeout, and may never return. */
	int overdue;

	/** Other computing workers whose call costs much more than most. */
	int unusual;

	/** Workers that wait, but keep their carrier. */
	int pinned;

	long longestWaitNanos;

	private int blocked;

	LaneSample(long medianCostNanos, long timeoutNanos) {
		this.medianCostNanos = medianCostNanos;
		this.timeoutNanos = timeoutNanos;
	}

	void add(WatchedWorker worker, Activity activity) {
		this.workers++;
		this.longestWaitNanos = Math.max(this.longestWaitNanos, worker.waitedNanos());
		if (activity == Activity.RUNS) {
			this.running.add(worker);
		}
		this.pinned += (activity == Activity.PINNED) ? 1 : 0;
		this.blocked += (activity == Activity.BLOCKED) ? 1 : 0;
		if (!worker.computes()) {
			return;
		}
		this.computing++;
		if (worker.ageNanos() > this.timeoutNanos) {
			this.overdue++;
		}
		else if (worker.costNanos() > UNUSUAL_NANOS + 2 * this.medianCostNanos) {
			this.unusual++;
		}
	}

	/**
	 * Workers that need no processor. Blocked workers do not count while another runs,
	 * because it may be loading the classes with which they will all compute.
	 */
	int waiting() {
		return this.workers - this.running.size() - ((this.running.size() > this.overdue) ? this.blocked : 0);
	}

}
