package io.queuestarter.internal.engine.dispatch.limit;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The heap of this JVM, as the {@link HeapLimit}s of all lanes and queues share it. It is
 * read only after repeated crashes. <em>Thread-safe.</em>
 */
public class Heap {

	/** If a collection takes 100 ms, we ask for the next after 3 s at the earliest. */
	private static final int REST_FACTOR = 30;

	private static final long MIN_REST_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** For so long, the result of a collection also serves the other lanes. */
	private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	@GuardedBy("this")
	private long collectedNanos;

	/** The duration of the last collection, or -1. */
	@GuardedBy("this")
	private long tookNanos = -1;

	@GuardedBy("this")
	private long liveBytes;

	protected long maxBytes() {
		return Runtime.getRuntime().maxMemory();
	}

	/** The size of all objects, including garbage. */
	protected long usedBytes() {
		return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
	}

	/** Collects all garbage, and returns how many nanoseconds that took. */
	protected long collect() {
		long before = collectionMillis();
		System.gc();
		return TimeUnit.MILLISECONDS.toNanos(collectionMillis() - before);
	}

	private static long collectionMillis() {
		return ManagementFactory.getGarbageCollectorMXBeans()
			.stream()
			.mapToLong(GarbageCollectorMXBean::getCollectionTime)
			.sum();
	}

	/** The used bytes after a collection, unless it is too soon for another. */
	synchronized OptionalLong liveBytes(long nowNanos) {
		if (this.tookNanos < 0
				|| nowNanos - this.collectedNanos >= Math.max(MIN_REST_NANOS, REST_FACTOR * this.tookNanos)) {
			this.collectedNanos = nowNanos;
			this.tookNanos = collect();
			this.liveBytes = usedBytes();
		}
		return (nowNanos - this.collectedNanos <= this.tookNanos + FRESH_NANOS) ? OptionalLong.of(this.liveBytes)
				: OptionalLong.empty();
	}

}
