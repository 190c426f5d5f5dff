package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.queuestarter.internal.engine.dispatch.CallGate;

/**
 * What the samples have shown of a worker's current call. <em>Thread-safe</em> for the
 * worker and one sampling thread, which writes all fields unless they say otherwise.
 */
final class WatchedWorker implements CallGate.Worker {

	/** Long enough for a virtual thread to leave its carrier before it is woken. */
	private static final long STEP_ASIDE_NANOS = 20_000;

	private final Supplier<Activity> probe;

	private final boolean isVirtual;

	private final CallCosts costs;

	private final Consumer<WatchedWorker> onClose;

	/** Number of the current call; written by the worker. */
	private final AtomicInteger call = new AtomicInteger();

	/** The call that the fields below describe. */
	private volatile int sampledCall = -1;

	private volatile long costNanos;

	private volatile long waitedNanos;

	private long ageNanos;

	private boolean ran;

	private boolean computes;

	WatchedWorker(Supplier<Activity> probe, boolean isVirtual, CallCosts costs, Consumer<WatchedWorker> onClose) {
		this.probe = probe;
		this.isVirtual = isVirtual;
		this.costs = costs;
		this.onClose = onClose;
	}

	/**
	 * Looks at the worker.
	 * @param nanos time since the last sample
	 */
	Activity sample(long nanos) {
		Activity activity = this.probe.get();
		boolean runs = activity == Activity.RUNS;
		int current = this.call.get();
		boolean isSame = current == this.sampledCall;
		long cost = isSame ? this.costNanos : 0;
		long waited = isSame ? this.waitedNanos : 0;
		this.costNanos = cost;
		this.waitedNanos = waited + (runs ? 0 : nanos);
		this.ageNanos = isSame ? this.ageNanos + nanos : 0;
		this.computes = runs && isSame && this.ran;
		this.ran = runs;
		this.sampledCall = current;
		return activity;
	}

	/** Adds processor time to the call of the last sample. */
	void charge(long nanos) {
		long before = this.costNanos;
		this.costNanos = before + nanos;
	}

	/** Whether the same call ran in the last two samples. */
	boolean computes() {
		return this.computes;
	}

	long costNanos() {
		return this.costNanos;
	}

	long waitedNanos() {
		return this.waitedNanos;
	}

	long ageNanos() {
		return this.ageNanos;
	}

	@Override
	public void callReturned() {
		int ended = this.call.get();
		long cost = (ended == this.sampledCall) ? this.costNanos : 0;
		this.costs.add(cost, this.waitedNanos);
		if (this.isVirtual && cost > 0 && this.waitedNanos == 0) {
			// Lets other virtual threads use the carrier. After Thread.yield(), the
			// carrier would prefer the workers in its own queue.
			LockSupport.parkNanos(STEP_ASIDE_NANOS);
		}
		this.call.lazySet(ended + 1);
	}

	@Override
	public void close() {
		this.onClose.accept(this);
	}

}
