package io.queuestarter.internal.engine.dispatch.limit;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * The heap of this JVM. It is read only after repeated crashes. <em>Thread-safe.</em>
 */
public final class JvmHeap extends Heap {

	@Override
	protected Usage usage() {
		long kept = 0;
		for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
			if (pool.getType() == MemoryType.HEAP) {
				// Eden is empty after a collection, unless the other pools are full.
				MemoryUsage usage = pool.getName().contains("Eden") ? pool.getCollectionUsage() : pool.getUsage();
				kept += (usage != null) ? usage.getUsed() : 0;
			}
		}
		Runtime runtime = Runtime.getRuntime();
		return new Usage(runtime.maxMemory(), runtime.totalMemory() - runtime.freeMemory(), kept,
				sum(GarbageCollectorMXBean::getCollectionCount));
	}

	@Override
	protected long collect() {
		long millisBefore = sum(GarbageCollectorMXBean::getCollectionTime);
		System.gc();
		return TimeUnit.MILLISECONDS.toNanos(sum(GarbageCollectorMXBean::getCollectionTime) - millisBefore);
	}

	private static long sum(ToLongFunction<GarbageCollectorMXBean> figure) {
		return ManagementFactory.getGarbageCollectorMXBeans().stream().mapToLong(figure).sum();
	}

}
