package io.queuestarter.benchmarks.compare;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;

/**
 * A fixed amount of work. A loop that watched the clock would do less of it whenever it
 * shares its processor.
 */
final class Computation {

	private static final int STEPS_PER_ROUND = 10_000;

	private static final int TRIAL_ROUNDS = 2_000;

	/** Keeps the compiler from removing the work. */
	private static volatile long result = 1;

	private Computation() {
	}

	/** The number of rounds that need this much processor time. */
	static long roundsFor(Duration time) {
		ThreadMXBean threads = ManagementFactory.getThreadMXBean();
		long fastest = Long.MAX_VALUE;
		for (int trial = 0; trial < 10; trial++) {
			long start = threads.getCurrentThreadCpuTime();
			run(TRIAL_ROUNDS);
			fastest = Math.min(fastest, threads.getCurrentThreadCpuTime() - start);
		}
		return TRIAL_ROUNDS * time.toNanos() / fastest;
	}

	static void run(long rounds) {
		long value = result;
		for (long round = 0; round < rounds; round++) {
			value = scramble(value);
		}
		result = value;
	}

	private static long scramble(long seed) {
		long value = seed;
		for (int step = 0; step < STEPS_PER_ROUND; step++) {
			value = 0x9E3779B97F4A7C15L * (value ^ (value >>> 7)) + step;
		}
		return value;
	}

}
