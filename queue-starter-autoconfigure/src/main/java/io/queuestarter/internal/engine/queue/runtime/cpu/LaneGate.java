package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.CallGate;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.dispatch.limit.Limiter;
import io.queuestarter.internal.engine.dispatch.limit.SlotLimit;

/**
 * Knows the workers of one lane, and applies their {@link ComputeLimit} to its
 * dispatcher. <em>Thread-safe</em>, if only one thread takes samples.
 */
public final class LaneGate implements CallGate, Limiter, AutoCloseable {

	/** A shorter shortage is not reported, because any first call may load classes. */
	private static final long SHORTAGE_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final ProcessorWatch watch;

	private final WatchedLane lane;

	private final Set<WatchedWorker> workers = ConcurrentHashMap.newKeySet();

	private final CallCosts costs = new CallCosts();

	private final ComputeLimit limit;

	/** Volatile; whether a call was held back since the last sample. */
	private volatile boolean isHolding;

	/** Volatile; rises while processors are short, and falls otherwise. */
	private volatile long shortageNanos;

	LaneGate(ProcessorWatch watch, WatchedLane lane, int processors) {
		this.watch = watch;
		this.lane = lane;
		this.limit = new ComputeLimit(processors, this.costs);
	}

	@Override
	public int allowed(int wanted, int running) {
		int room = this.limit.room(running);
		if (room >= wanted || this.lane.isExempt().getAsBoolean()) {
			return wanted;
		}
		if (!this.isHolding) {
			this.isHolding = true;
			this.watch.hurry();
		}
		return room;
	}

	@Override
	public void callBegins() {
		this.limit.callBegins();
	}

	@Override
	public Worker enter() {
		return enter(this.watch.probe().ofCurrent(isVirtual()));
	}

	Worker enter(Supplier<Activity> probe) {
		WatchedWorker worker = new WatchedWorker(probe, isVirtual(), this.costs, this.workers::remove);
		this.workers.add(worker);
		this.watch.wake();
		return worker;
	}

	boolean isVirtual() {
		return this.lane.isVirtual();
	}

	boolean isActive() {
		return this.isHolding || !this.workers.isEmpty() || this.shortageNanos > 0;
	}

	boolean isHolding() {
		return this.isHolding;
	}

	/** Whether records wait because the lane's calls fill its share of the processors. */
	public boolean isShortOfProcessors() {
		return this.shortageNanos > SHORTAGE_NANOS;
	}

	@Override
	public @Nullable SlotLimit limit() {
		return isShortOfProcessors() ? new SlotLimit(this.workers.size(), LimitReason.THROUGHPUT) : null;
	}

	LaneSample sample(long nanos) {
		LaneSample sample = new LaneSample(this.costs.medianNanos(), this.lane.timeout().get().toNanos());
		this.workers.forEach((worker) -> sample.add(worker, worker.sample(nanos)));
		return sample;
	}

	void follow(LaneSample sample, int share, long nanos) {
		this.limit.update(sample, share, this.isHolding, nanos);
		long before = this.shortageNanos;
		boolean isShort = this.isHolding && sample.running.size() >= share;
		this.shortageNanos = Math.max(0, Math.min(2 * SHORTAGE_NANOS, before + (isShort ? nanos : -nanos)));
		if (this.isHolding) {
			this.isHolding = false;
			if (!this.lane.tryCatchUp().getAsBoolean()) {
				this.isHolding = true;
			}
		}
	}

	@Override
	public void close() {
		this.watch.remove(this);
	}

}
