package io.queuestarter.internal.engine.crash;

import java.util.HashSet;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * Lets a <em>suspect</em>, a record that may have crashed the process, run while no other
 * suspect of the application does. A crash ends all queues, and would otherwise count
 * against a record of each.
 * <p>
 * It works like a read-write lock that never blocks: suspects of different partitions run
 * together, until a partition requests exclusive access. <em>Thread-safe.</em>
 */
public final class SuspectLock {

	/** Partitions with a suspect that must run alone. */
	@GuardedBy("this")
	private final Set<Object> exclusiveRequests = new HashSet<>();

	/** Partitions with a running suspect, and calls that continue after a handover. */
	@GuardedBy("this")
	private final Set<Object> running = new HashSet<>();

	synchronized void requestExclusive(Object partition) {
		this.exclusiveRequests.add(partition);
	}

	synchronized boolean isExclusiveRequested() {
		return !this.exclusiveRequests.isEmpty();
	}

	/**
	 * Returns whether a suspect of the partition may run now. If so, the partition holds
	 * the lock until it leaves.
	 */
	synchronized boolean tryEnter(Object partition) {
		boolean isFree = this.exclusiveRequests.contains(partition) ? this.running.isEmpty()
				: this.exclusiveRequests.isEmpty();
		if (isFree) {
			this.running.add(partition);
		}
		return isFree;
	}

	/**
	 * Registers calls of revoked partitions that are still running. No suspect starts to
	 * run alone until they leave.
	 */
	synchronized void addRunning(Object calls) {
		this.running.add(calls);
	}

	synchronized void leave(Object partition) {
		this.running.remove(partition);
		this.exclusiveRequests.remove(partition);
	}

}
