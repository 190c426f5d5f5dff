package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the workers of all lanes, and divides the processors among the lanes whose
 * handlers compute. <em>Thread-safe.</em>
 */
/*
 * A handler does not say when it begins to wait, so it cannot return a permit as the
 * worker of a push queue does. Samples also cost a quick call next to nothing.
 *
 * The watch has its own thread, which waits for no lock of the engine. The next in line
 * for such a lock may be a virtual thread that gets no carrier until the watch adds one.
 */
public final class ProcessorWatch implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(ProcessorWatch.class);

	/** Mean time between two samples while calls compute or calls are held back. */
	static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	/** Further time between two samples otherwise; half of it if a worker ran. */
	private static final long RELAXED_NANOS = TimeUnit.MILLISECONDS.toNanos(90);

	private final int processors;

	private final LongSupplier nanoTime;

	private final ThreadFactory threads;

	private final List<LaneGate> gates = new CopyOnWriteArrayList<>();

	private final ThreadProbe probe;

	private final SpareCarriers carriers = new SpareCarriers();

	/** Volatile; started with the first lane. */
	private volatile @Nullable Thread thread;

	/** Volatile; whether the thread waits for a first worker. */
	private volatile boolean isAsleep;

	/** Volatile; whether the thread takes samples rarely or not at all. */
	private volatile boolean isRelaxed;

	/** Volatile; written once. */
	private volatile boolean isClosed;

	/** Workers that ran in the last sample; sampling thread only. */
	private int running;

	/** Sampling thread only. */
	private boolean isAnyComputing;

	/** Sampling thread only. */
	private final SplittableRandom jitter = new SplittableRandom(0);

	/** Sampling thread only. */
	private boolean hasWarned;

	public ProcessorWatch(int processors, LongSupplier nanoTime, ThreadFactory threads) {
		this.processors = processors;
		this.nanoTime = nanoTime;
		this.probe = new ThreadProbe(nanoTime);
		this.threads = threads;
	}

	/** Watches a lane until the result is closed. */
	public synchronized LaneGate add(WatchedLane lane) {
		if (this.thread == null) {
			Thread sampler = Objects.requireNonNull(this.threads.newThread(this::run));
			sampler.start();
			this.thread = sampler;
		}
		LaneGate gate = new LaneGate(this, lane, this.processors);
		this.gates.add(gate);
		return gate;
	}

	void remove(LaneGate gate) {
		this.gates.remove(gate);
	}

	ThreadProbe probe() {
		return this.probe;
	}

	/** A worker has started. */
	void wake() {
		if (this.isAsleep) {
			this.isAsleep = false;
			LockSupport.unpark(this.thread);
		}
	}

	/** A call is held back. */
	void hurry() {
		if (this.isRelaxed) {
			LockSupport.unpark(this.thread);
		}
	}

	private void run() {
		Throwable failure = null;
		while (!this.isClosed) {
			try {
				// An interrupt would end each wait at once.
				Thread.interrupted();
				if (failure != null && !this.hasWarned) {
					this.hasWarned = true;
					LOGGER.warn("Could not check which handlers compute; until the next check succeeds, "
							+ "queues may run fewer calls than they could", failure);
				}
				sleepWhileIdle();
				sampleWhileActive();
			}
			catch (Throwable ex) {
				// It is logged in the next round, because logging can fail, too, if
				// memory has run out.
				failure = ex;
			}
		}
		this.carriers.removeAll();
	}

	private void sleepWhileIdle() {
		this.isRelaxed = true;
		this.isAsleep = true;
		if (!isActive() && !this.isClosed) {
			LockSupport.park(this);
		}
		this.isAsleep = false;
	}

	private boolean isActive() {
		return this.carriers.hasAny() || this.gates.stream().anyMatch(LaneGate::isActive);
	}

	private void sampleWhileActive() {
		long last = this.nanoTime.getAsLong();
		do {
			this.isRelaxed = true;
			if (!this.isAnyComputing && !this.carriers.mayBeShort()
					&& this.gates.stream().noneMatch(LaneGate::isHolding)) {
				LockSupport.parkNanos(this, (this.running > 0) ? RELAXED_NANOS / 2 : RELAXED_NANOS);
			}
			this.isRelaxed = false;
			LockSupport.parkNanos(this, nextIntervalNanos());
			long now = this.nanoTime.getAsLong();
			sample(now - last);
			last = now;
		}
		while (isActive() && !this.isClosed);
	}

	/**
	 * The interval varies, because calls begin right after a sample. With a fixed
	 * interval, samples could miss the same part of each call.
	 */
	long nextIntervalNanos() {
		return SAMPLE_NANOS * this.jitter.nextInt(7, 14) / 10;
	}

	/**
	 * Looks at all workers, and updates the limits.
	 * @param nanos time since the last sample
	 */
	void sample(long nanos) {
		// If no worker ran before, the interval was long, and may have been idle.
		long runNanos = (this.running > 0) ? nanos : SAMPLE_NANOS;
		List<LaneGate> active = this.gates.stream().filter(LaneGate::isActive).toList();
		List<LaneSample> samples = active.stream().map((gate) -> gate.sample(nanos)).toList();
		this.running = samples.stream().mapToInt((sample) -> sample.running.size()).sum();
		this.isAnyComputing = samples.stream().anyMatch((sample) -> sample.computing > 0);
		long cpuNanos = runNanos * this.processors / Math.max(this.processors, this.running);
		samples.forEach((sample) -> sample.running.forEach((worker) -> worker.charge(cpuNanos)));
		int lanes = (int) Math.max(1, samples.stream().filter((sample) -> !sample.running.isEmpty()).count());
		int equalShare = (this.processors + lanes - 1) / lanes;
		int runningVirtual = 0;
		for (int lane = 0; lane < active.size(); lane++) {
			LaneSample sample = samples.get(lane);
			int leftByOthers = this.processors - (this.running - sample.running.size());
			active.get(lane).follow(sample, Math.max(equalShare, leftByOthers), nanos);
			runningVirtual += active.get(lane).isVirtual() ? sample.running.size() + sample.pinned : 0;
		}
		this.carriers.replace(runningVirtual, this.nanoTime.getAsLong());
	}

	@Override
	public void close() {
		this.isClosed = true;
		LockSupport.unpark(this.thread);
	}

}
