package io.queuestarter.internal.engine.settle;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Detects that slow records hold most slots of a lane while quick records wait, so that
 * the queue can report it as a finding. For example, all 100 slots are occupied, 60 of
 * them by calls of 2 s, and a fifth of the recent calls took at most 200 ms.
 * <em>Thread-safe.</em>
 */
/*
 * The duration of a waiting record is unknown. But records start in the order of their
 * offsets, so the latest successes are a sample of the records that wait.
 */
public final class SlowRecordWatch {

	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

	/**
	 * The condition must last this long to be reported, and be absent this long to be
	 * cleared.
	 */
	private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(5);

	/** A slow record takes at least this many times as long as a quick record. */
	private static final int FACTOR = 10;

	/**
	 * The fraction of the samples that must be quick. It lies above the 15 % that are
	 * quick by chance if all calls have the same exponential distribution of durations.
	 */
	private static final double MIN_QUICK_FRACTION = 0.2;

	private static final int MIN_SAMPLES = 20;

	private final Dispatcher<Delivery> dispatcher;

	private final TimeSource time;

	/** Ring buffer with the durations of the latest successes. */
	private final AtomicLongArray durations = new AtomicLongArray(1024);

	private final AtomicLong count = new AtomicLong();

	/**
	 * Volatile; false while a lane has no slow records, so that its successes cost
	 * nothing.
	 */
	private volatile boolean isSampling;

	/** Volatile; written by {@link #checkIfDue}. */
	private volatile @Nullable Instant since;

	/** This and the following fields are confined to {@link #checkIfDue}. */
	private long lastCheckNanos;

	/** Last time at which a slow attempt was running. */
	private long slowNanos;

	/** Last time at which the condition counted as cleared. */
	private long clearNanos;

	/** Last time at which the condition held. */
	private long seenNanos;

	SlowRecordWatch(Dispatcher<Delivery> dispatcher, TimeSource time) {
		this.dispatcher = dispatcher;
		this.time = time;
		this.lastCheckNanos = time.nanoTime();
		this.clearNanos = this.lastCheckNanos;
		this.slowNanos = this.lastCheckNanos - LASTING_NANOS;
		this.seenNanos = this.slowNanos;
	}

	void succeeded(long nanos) {
		if (this.isSampling) {
			this.durations.lazySet((int) (this.count.getAndIncrement() % this.durations.length()), nanos);
		}
	}

	/** Must not be called concurrently. */
	void checkIfDue(long nowNanos) {
		if (nowNanos - this.lastCheckNanos < INTERVAL_NANOS) {
			return;
		}
		this.lastCheckNanos = nowNanos;
		long[] running = slowRunning(nowNanos);
		int limit = this.dispatcher.limit();
		this.slowNanos = (running.length > 0) ? nowNanos : this.slowNanos;
		this.isSampling = nowNanos - this.slowNanos < LASTING_NANOS;
		if (!this.isSampling) {
			this.count.set(0);
		}
		boolean isFull = this.dispatcher.waiting() > 0 && !this.dispatcher.isPaused()
				&& this.dispatcher.inFlight() + this.dispatcher.reserved() >= limit;
		if (isFull && 2 * running.length > limit && hasQuick(running)) {
			this.seenNanos = nowNanos;
			if (this.since == null && nowNanos - this.clearNanos >= LASTING_NANOS) {
				this.since = this.time.now().minusNanos(nowNanos - this.clearNanos);
			}
		}
		else if (nowNanos - this.seenNanos >= LASTING_NANOS) {
			this.clearNanos = nowNanos;
			this.since = null;
		}
	}

	/** Ages of the attempts that are slow already. */
	private long[] slowRunning(long nowNanos) {
		LongStream.Builder ages = LongStream.builder();
		this.dispatcher.forEachInFlight((delivery) -> {
			Attempt attempt = delivery.attempt();
			if (attempt != null && !attempt.clock().isWaitingForPermit()
					&& nowNanos - attempt.clock().startedNanos() >= SLOW_NANOS) {
				ages.add(nowNanos - attempt.clock().startedNanos());
			}
		});
		return ages.build().toArray();
	}

	/**
	 * Whether a fifth of the sampled successes took at most a tenth as long as a typical
	 * slow record. That typical duration is the longer of two medians: of the successes,
	 * and of the slow attempts that still run.
	 */
	private boolean hasQuick(long[] running) {
		long[] ended = IntStream.range(0, (int) Math.min(this.count.get(), this.durations.length()))
			.mapToLong(this.durations::get)
			.toArray();
		long slow = Math.max(weightedMedian(ended), LongStream.of(running).sorted().toArray()[running.length / 2]);
		return ended.length >= MIN_SAMPLES
				&& LongStream.of(ended).filter((nanos) -> nanos * FACTOR <= slow).count() >= MIN_QUICK_FRACTION
						* ended.length;
	}

	/**
	 * The median weighted by duration: records that took at least this long have used
	 * half of the slots' time.
	 */
	private static long weightedMedian(long[] ended) {
		long left = LongStream.of(ended).sum() / 2;
		for (long nanos : LongStream.of(ended).sorted().toArray()) {
			left -= nanos;
			if (left <= 0) {
				return nanos;
			}
		}
		return 0;
	}

	/**
	 * Since when slow records hold most slots.
	 * @return the time, or {@code null} if they do not, or if no quick ones wait
	 */
	public @Nullable Instant since() {
		return this.since;
	}

}
