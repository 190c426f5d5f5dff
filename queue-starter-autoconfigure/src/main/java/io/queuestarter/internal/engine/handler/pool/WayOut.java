package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Admits one waiter at a time beyond the permits, if their holders stand still. They may
 * be waiting for a lock or a connection that a waiter has. It never takes the pool's last
 * free connection. <em>Guarded by the lock of {@link PoolPermits}.</em>
 */
final class WayOut {

	/** A lane stands still if it has got no permit for this long. */
	static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * The call that has done the most before it asked is the likeliest to hold something.
	 */
	private static final Comparator<Permit> LIKELIEST_CAUSE = Comparator.comparingLong((Permit each) -> each.ranNanos)
		.thenComparingLong((each) -> -each.call.number());

	/** The waiter that was admitted last, until it returns its permit. */
	private @Nullable Permit admitted;

	private long admittedNanos;

	/**
	 * The waiter to admit now, or null.
	 * @param held all permits that are granted
	 */
	@Nullable Permit next(Turns turns, Collection<Permit> held, ConnectionPool pool, long nowNanos) {
		if (this.admitted != null && nowNanos - this.admittedNanos < STALL_NANOS) {
			return null;
		}
		Stream<Permit> candidates = Stream.empty();
		if (held.stream().noneMatch((holder) -> holder.hasBegun) && pool.isExhausted()) {
			// All holders wait for a connection, and the sessions of waiters may have
			// them.
			candidates = turns.waitersUnservedSince(nowNanos).filter((waiter) -> waiter.demand.hasSession());
		}
		else if (turns.waitersUnservedSince(nowNanos - STALL_NANOS).findAny().isPresent()
				&& pool.size() - inUse(turns, held, pool) > 1) {
			candidates = turns.waitersUnservedSince(nowNanos - STALL_NANOS);
		}
		Permit next = candidates.max(LIKELIEST_CAUSE).orElse(null);
		if (next != null) {
			this.admitted = next;
			this.admittedNanos = nowNanos;
		}
		return next;
	}

	/** The connections that are taken, or that a holder is about to take. */
	private static int inUse(Turns turns, Collection<Permit> held, ConnectionPool pool) {
		int starting = (int) held.stream().filter((holder) -> !holder.hasBegun).count();
		return Math.max(pool.active().getAsInt() + starting, held.size() - turns.uncounted());
	}

	void released(Permit permit) {
		if (this.admitted == permit) {
			this.admitted = null;
		}
	}

}
