package io.queuestarter.pairwise;

import java.net.SocketTimeoutException;
import java.util.Collections;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/**
 * A healthy service with a few workers and a line in front of them. It finishes a call
 * also if the caller has left.
 */
final class SmallService {

	/** Time after which the handler's client gives up, or {@link Trip#NEVER}. */
	long clientTimeout = Trip.NEVER;

	/** What the handler then throws. */
	Exception timeout = new SocketTimeoutException("Read timed out");

	/** Times at which the workers are free. */
	private final PriorityQueue<Long> free = new PriorityQueue<>();

	private final LongSupplier millis;

	SmallService(int workers, LongSupplier millis) {
		this.free.addAll(Collections.nCopies(workers, 0L));
		this.millis = millis;
	}

	/** Returns the time until a call is answered. */
	long call(long now) {
		long end = Math.max(now, this.free.remove()) + this.millis.getAsLong();
		this.free.add(end);
		return end - now;
	}

}
