package io.queuestarter.handler;

import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;

/**
 * Lends deserializers to one thread at a time. Each instance has its own cache of
 * schemas, so there is only one, unless it is slow all the time or hangs.
 * <em>Thread-safe.</em>
 */
final class Deserializers {

	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

	/** More than the look-ups of a few schemas. */
	private static final int SLOW_IN_A_ROW = 10;

	private static final long HANGING_NANOS = TimeUnit.SECONDS.toNanos(5);

	private static final long LOOK_MILLIS = 100;

	private final BlockingDeque<Deserializer<?>> idle = new LinkedBlockingDeque<>();

	/** Null if there cannot be more than one. */
	private final @Nullable Supplier<Deserializer<?>> more;

	private final AtomicInteger slowInARow = new AtomicInteger();

	/** Time at which one was last lent. */
	private final AtomicLong lentNanos = new AtomicLong(System.nanoTime());

	Deserializers(Deserializer<?> first, @Nullable Supplier<Deserializer<?>> more) {
		this.idle.add(first);
		this.more = more;
	}

	/** Waits for an instance. The timeout of the attempt ends the wait. */
	Deserializer<?> take() throws InterruptedException {
		Deserializer<?> deserializer = this.idle.pollFirst();
		while (deserializer == null) {
			deserializer = (this.more != null && needsAnother()) ? this.more.get()
					: this.idle.pollFirst(LOOK_MILLIS, TimeUnit.MILLISECONDS);
		}
		this.lentNanos.set(System.nanoTime());
		return deserializer;
	}

	/** Only one of the waiting threads is told so. */
	private boolean needsAnother() {
		int slow = this.slowInARow.get();
		long lent = this.lentNanos.get();
		long now = System.nanoTime();
		return (slow >= SLOW_IN_A_ROW && this.slowInARow.compareAndSet(slow, 0))
				|| (now - lent >= HANGING_NANOS && this.lentNanos.compareAndSet(lent, now));
	}

	void giveBack(Deserializer<?> deserializer, long usedNanos) {
		this.slowInARow.updateAndGet((slow) -> (usedNanos >= SLOW_NANOS) ? Math.min(slow + 1, SLOW_IN_A_ROW) : 0);
		this.idle.addFirst(deserializer);
	}

}
