package io.queuestarter.internal.engine.handler.decode;

import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * A pool that lends each deserializer to one thread at a time, because deserializers need
 * not be thread-safe. Each instance has its own cache of schemas, so the pool starts with
 * one instance and grows reluctantly. A waiting thread adds an instance if calls take 2
 * ms or more on average, or if no instance has been lent for 5 seconds, which suggests
 * that they all hang. <em>Thread-safe.</em>
 */
final class Deserializers {

	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

	/** The first calls of an instance look up schemas, and are not measured. */
	private static final int WARM_UP_CALLS = 32;

	/** Minimum number of slow calls, because a few may be due to pauses of the JVM. */
	private static final int SLOW_CALLS = 10;

	/** The measurement restarts after this many calls. */
	private static final int MEASURED_CALLS = 1000;

	private static final long HANGING_NANOS = TimeUnit.SECONDS.toNanos(5);

	private static final long RECHECK_MILLIS = 100;

	private final BlockingDeque<Deserializer<?>> idle = new LinkedBlockingDeque<>();

	/**
	 * Creates a further instance; null if the application has supplied the only instance.
	 */
	private final @Nullable Supplier<Deserializer<?>> factory;

	@GuardedBy("this")
	private final Map<Deserializer<?>, Integer> warmUps = new IdentityHashMap<>();

	@GuardedBy("this")
	private int calls;

	@GuardedBy("this")
	private int slowCalls;

	@GuardedBy("this")
	private long usedNanos;

	/** Time at which an instance was last lent. */
	private final AtomicLong lentNanos = new AtomicLong(TimeSource.SYSTEM.nanoTime());

	Deserializers(Deserializer<?> first, @Nullable Supplier<Deserializer<?>> factory) {
		this.idle.add(first);
		this.factory = factory;
	}

	/** Waits for an instance. The timeout of the attempt ends the wait. */
	Deserializer<?> take() throws InterruptedException {
		Deserializer<?> deserializer = this.idle.pollFirst();
		while (deserializer == null) {
			deserializer = (this.factory != null && needsAnother()) ? this.factory.get()
					: this.idle.pollFirst(RECHECK_MILLIS, TimeUnit.MILLISECONDS);
		}
		this.lentNanos.set(TimeSource.SYSTEM.nanoTime());
		return deserializer;
	}

	/**
	 * Whether to add an instance. It resets the measurement that it has used, so that
	 * only one of the waiting threads gets {@code true}.
	 */
	private boolean needsAnother() {
		long lent = this.lentNanos.get();
		long now = TimeSource.SYSTEM.nanoTime();
		return isSlowOnAverage() || (now - lent >= HANGING_NANOS && this.lentNanos.compareAndSet(lent, now));
	}

	private synchronized boolean isSlowOnAverage() {
		boolean isSlow = this.slowCalls >= SLOW_CALLS && this.usedNanos >= this.calls * SLOW_NANOS;
		if (isSlow) {
			resetMeasurement();
		}
		return isSlow;
	}

	void giveBack(Deserializer<?> deserializer, long nanos) {
		if (this.factory != null) {
			measure(deserializer, nanos);
		}
		this.idle.addFirst(deserializer);
	}

	private synchronized void measure(Deserializer<?> deserializer, long nanos) {
		if (this.warmUps.getOrDefault(deserializer, 0) < WARM_UP_CALLS) {
			this.warmUps.merge(deserializer, 1, Integer::sum);
			return;
		}
		if (this.calls == MEASURED_CALLS) {
			resetMeasurement();
		}
		this.calls++;
		this.slowCalls += (nanos >= SLOW_NANOS) ? 1 : 0;
		this.usedNanos += nanos;
	}

	@GuardedBy("this")
	private void resetMeasurement() {
		this.calls = 0;
		this.slowCalls = 0;
		this.usedNanos = 0;
	}

}
