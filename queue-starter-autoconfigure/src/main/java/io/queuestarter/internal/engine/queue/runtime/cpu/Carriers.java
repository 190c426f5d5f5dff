package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;

/**
 * Looks at the carriers of virtual threads, because the JVM measures processor time only
 * for platform threads. <em>Not thread-safe.</em>
 */
final class Carriers {

	private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

	private final Map<String, Carrier> byName = new HashMap<>();

	private final LongSupplier nanoTime;

	Carriers(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
	}

	/** The carrier on which a virtual thread is in native code, or null. */
	@Nullable Carrier inNativeCode(Thread virtual) {
		// Only this text names it, as in
		// "VirtualThread[#7]/runnable@ForkJoinPool-1-worker-2".
		String text = virtual.toString();
		int at = text.indexOf('@', text.lastIndexOf(']'));
		String name = text.substring(at + 1);
		if (at >= 0 && !this.byName.containsKey(name)) {
			// The pool replaces idle carriers by new ones with other names.
			this.byName.values().removeIf((known) -> THREADS.getThreadInfo(known.id) == null);
		}
		Carrier carrier = (at >= 0) ? this.byName.computeIfAbsent(name, this::find) : null;
		ThreadInfo info = (carrier != null) ? THREADS.getThreadInfo(carrier.id) : null;
		return (info != null && info.isInNative()) ? carrier : null;
	}

	private @Nullable Carrier find(String name) {
		for (ThreadInfo info : THREADS.getThreadInfo(THREADS.getAllThreadIds())) {
			if (info != null && info.getThreadName().equals(name)) {
				return new Carrier(info.getThreadId(), this.nanoTime);
			}
		}
		return null;
	}

	/** One carrier, and the part of a processor that it has used lately. */
	static final class Carrier {

		/** A thread that computes gets more, unless 20 want each processor. */
		private static final double IDLE_USAGE = 0.05;

		/** The average covers about this time, in which even such a thread has a turn. */
		private static final double AVERAGED_NANOS = 100_000_000;

		private final long id;

		private final LongSupplier nanoTime;

		private long cpuNanos;

		private long lookedNanos;

		/** It counts as busy until it has been watched for a while. */
		private double usage = 2 * IDLE_USAGE;

		Carrier(long id, LongSupplier nanoTime) {
			this.id = id;
			this.nanoTime = nanoTime;
			this.lookedNanos = nanoTime.getAsLong();
			this.cpuNanos = THREADS.getThreadCpuTime(id);
		}

		boolean isIdle() {
			long cpu = THREADS.getThreadCpuTime(this.id);
			long now = this.nanoTime.getAsLong();
			double nanos = Math.max(1, now - this.lookedNanos);
			this.usage += ((cpu - this.cpuNanos) / nanos - this.usage) * Math.min(1, nanos / AVERAGED_NANOS);
			this.cpuNanos = cpu;
			this.lookedNanos = now;
			return cpu >= 0 && this.usage < IDLE_USAGE;
		}

	}

}
