package io.queuestarter.internal.engine.crash;

import java.util.HashSet;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * Lets a suspect run while no other suspect of the application does. A crash ends all
 * queues, and would otherwise count against a record of each. <em>Thread-safe.</em>
 */
public final class SuspectLock {

	/** Partitions with a suspect that must run alone. */
	@GuardedBy("this")
	private final Set<Object> wanting = new HashSet<>();

	/** Partitions with a running suspect. */
	@GuardedBy("this")
	private final Set<Object> running = new HashSet<>();

	synchronized void want(Object partition) {
		this.wanting.add(partition);
	}

	synchronized boolean isWanted() {
		return !this.wanting.isEmpty();
	}

	/** Returns whether a suspect of a partition may run now. */
	synchronized boolean enter(Object partition) {
		boolean isFree = this.wanting.contains(partition) ? this.running.isEmpty() : this.wanting.isEmpty();
		if (isFree) {
			this.running.add(partition);
		}
		return isFree;
	}

	synchronized void addRunning(Object calls) {
		this.running.add(calls);
	}

	synchronized void leave(Object partition) {
		this.running.remove(partition);
		this.wanting.remove(partition);
	}

}
