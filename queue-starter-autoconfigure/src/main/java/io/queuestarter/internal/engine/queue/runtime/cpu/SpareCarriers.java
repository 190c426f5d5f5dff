package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * Replaces the carrier threads that computing handlers occupy. The JVM never takes a
 * carrier away from a virtual thread, so two long calls on two processors would stop all
 * other virtual threads. It leaves a number of carriers alone that the user has set, at
 * startup or while carriers were added. <em>Not thread-safe.</em>
 */
/*
 * The workers' states do not show whether carriers are short: a thread whose sleep is
 * over looks asleep until it gets one. So a virtual thread, the canary, sleeps for a
 * moment. While it is late, the added carriers double, as far as workers occupy them.
 */
final class SpareCarriers {

	private static final Logger LOGGER = LoggerFactory.getLogger(SpareCarriers.class);

	/** The JVM's default for the size of its pool of carriers. */
	private static final int MAX_ADDED = 256;

	/** Carriers stay for this long, because the next call probably needs them, too. */
	private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** The canary is late if it has not ended after so many samples. */
	private static final int LATE_SAMPLES = 4;

	private static final long CANARY_SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	/** The number of carriers that any instance has set last. Guarded by the class. */
	private static int lastSet;

	private final ThreadFactory threads = QueueThreads.SHARED.virtual("queue-canary-");

	private @Nullable Thread canary;

	private int canarySamples;

	private boolean isPossible = System.getProperty("jdk.virtualThreadScheduler.parallelism") == null
			&& System.getProperty("jdk.virtualThreadScheduler.maxPoolSize") == null;

	private int added;

	private long neededNanos;

	/**
	 * Follows a sample.
	 * @param running number of virtual workers that have a carrier or want one
	 */
	void replace(int running, long nowNanos) {
		if (!this.isPossible) {
			return;
		}
		boolean isShort = running > 0 && isCanaryLate();
		int needed = isShort ? 2 * Math.min(running, this.added + 1) : Math.min(running, this.added);
		if (needed >= this.added || nowNanos - this.neededNanos > KEEP_NANOS) {
			this.neededNanos = nowNanos;
			set(Math.min(needed, MAX_ADDED));
		}
		if (isShort && this.isPossible) {
			wakeUnusedCarrier();
		}
	}

	/**
	 * The scheduler starts or wakes a carrier only when a task enters an empty queue. The
	 * queue of this thread holds the canary, but a new thread gets another queue at
	 * random. If that one is not empty either, the next sample tries again.
	 */
	private void wakeUnusedCarrier() {
		VirtualThreadSchedulerMXBean scheduler = scheduler();
		if (scheduler.getMountedVirtualThreadCount() < scheduler.getParallelism()) {
			QueueThreads.SHARED.create("queue-carrier-starter", () -> start(() -> {
			})).start();
		}
	}

	private boolean isCanaryLate() {
		if (this.canary == null || !this.canary.isAlive()) {
			this.canary = start(() -> LockSupport.parkNanos(CANARY_SLEEP_NANOS));
			this.canarySamples = 0;
		}
		return this.canarySamples++ >= LATE_SAMPLES;
	}

	private Thread start(Runnable task) {
		Thread thread = Objects.requireNonNull(this.threads.newThread(task));
		thread.start();
		return thread;
	}

	/** Whether the canary has outlived a sample. */
	boolean mayBeShort() {
		return this.canarySamples > 1 && this.canary != null && this.canary.isAlive();
	}

	boolean hasAny() {
		return this.isPossible && this.added > 0;
	}

	void removeAll() {
		set(0);
	}

	private void set(int count) {
		int change = count - this.added;
		if (change == 0 || !this.isPossible) {
			return;
		}
		try {
			OptionalInt made = changeParallelism(change, this.added > 0, count > 0);
			this.added += made.orElse(0);
			if (made.isEmpty()) {
				this.isPossible = false;
				LOGGER.info("The number of carrier threads was changed from outside, so the queues no longer adapt it");
			}
		}
		catch (RuntimeException | LinkageError ex) {
			this.isPossible = false;
			LOGGER.warn("Could not change the number of carrier threads, so handlers that compute can delay "
					+ "other virtual threads; set dispatch.mode: platform for their queues", ex);
		}
	}

	/**
	 * Applies a difference, because other application contexts may do the same. A raised
	 * number is odd: people choose even ones, and a change to the same number would not
	 * show.
	 * @return the change that was made, or nothing if someone else has set the number
	 */
	private static synchronized OptionalInt changeParallelism(int change, boolean wasRaised, boolean staysRaised) {
		int before = scheduler().getParallelism();
		if (wasRaised && before != lastSet) {
			return OptionalInt.empty();
		}
		lastSet = Math.max(1, before + change) | (staysRaised ? 1 : 0);
		if (lastSet != before) {
			scheduler().setParallelism(lastSet);
		}
		return OptionalInt.of(lastSet - before);
	}

	private static VirtualThreadSchedulerMXBean scheduler() {
		return ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
	}

}
