package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Detects that the whole JVM was frozen, for example by a suspended machine.
 * <em>Thread-safe.</em>
 */
/*
 * After a freeze, the group may have assigned the partitions to another instance. The
 * consumer thread learns this only from the broker. Without a delay, workers would first
 * process buffered records that now belong to others. So workers wait a moment. Records
 * of lost partitions are dropped; the others run.
 *
 * A late timer tick reveals a freeze, because the clock keeps running. Workers check for
 * it themselves, because they may run before the timer does. If only the timer hangs,
 * they wait once.
 */
public final class FreezeDetector {

	/** A longer gap between two ticks counts as a freeze. */
	static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(2);

	/** How long workers wait after a freeze. */
	public static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final TimeSource time;

	private volatile long lastTick;

	private volatile long heldUntil;

	/** Last tick before the freeze that workers have already waited for. */
	private volatile long heldFor;

	public FreezeDetector(TimeSource time) {
		this.time = time;
		this.lastTick = this.time.nanoTime();
		this.heldUntil = this.lastTick;
		this.heldFor = this.lastTick - 1;
	}

	/**
	 * Notes that the JVM is running. One timer thread calls it, at intervals far below
	 * {@link #LIMIT_NANOS}.
	 */
	public void tick() {
		long now = this.time.nanoTime();
		if (now - this.lastTick > LIMIT_NANOS) {
			this.heldUntil = now + HOLD_NANOS;
		}
		this.lastTick = now;
	}

	/** Remaining wait before records may start; zero or less without a freeze. */
	long holdNanos() {
		long now = this.time.nanoTime();
		long tick = this.lastTick;
		return (now - tick > LIMIT_NANOS && tick != this.heldFor) ? HOLD_NANOS : this.heldUntil - now;
	}

	/** Delays the calling worker after a freeze. */
	void hold() {
		long tick = this.lastTick;
		long nanos = holdNanos();
		if (nanos <= 0) {
			return;
		}
		this.time.sleep(Duration.ofNanos(nanos));
		this.heldFor = tick;
	}

}
