package io.queuestarter.benchmarks.compare;

import java.lang.management.ManagementFactory;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;

/**
 * What this process has spent so far.
 *
 * @param nanos the time
 * @param cpuNanos processor time of all threads, also of the collector and the compiler
 * @param compilerMillis time in which the compiler has worked
 * @param bytes bytes allocated by all threads
 */
record Cost(long nanos, long cpuNanos, long compilerMillis, long bytes) {

	private static final OperatingSystemMXBean SYSTEM = ManagementFactory
		.getPlatformMXBean(OperatingSystemMXBean.class);

	private static final ThreadMXBean THREADS = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

	static Cost now() {
		return new Cost(System.nanoTime(), SYSTEM.getProcessCpuTime(),
				ManagementFactory.getCompilationMXBean().getTotalCompilationTime(),
				THREADS.getTotalThreadAllocatedBytes());
	}

}
