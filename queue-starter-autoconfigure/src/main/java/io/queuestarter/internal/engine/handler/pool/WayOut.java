package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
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

	/** The waiters that were admitted, and still hold their permits. */
	private final Set<Permit> admitted = new HashSet<>();

	/** The last of them, until it returns its permit. */
	private @Nullable Permit last;

	private long lastNanos;

	/**
	 * The waiter to admit now, or null.
	 * @param held all permits that are granted
	 * @param toLeave connections that must stay free
	 */
	@Nullable Permit next(Turns turns, Collection<Permit> held, ConnectionPool pool, int toLeave, long nowNanos) {
		if (this.last != null && nowNanos - this.lastNanos < STALL_NANOS) {
			return null;
		}
		long stalledSince = nowNanos - STALL_NANOS;
		Stream<Permit> candidates = Stream.empty();
		if (turns.waitersUnservedSince(stalledSince).findAny().isPresent()
				&& pool.size() - inUse(turns, held, pool) > toLeave) {
			candidates = turns.waitersUnservedSince(stalledSince);
		}
		else {
			// The sessions of waiters may have the connections that the holders wait for.
			long since = held.stream().anyMatch((holder) -> holder.hasBegun) ? stalledSince : nowNanos;
			if (turns.waitersUnservedSince(since).findAny().isPresent() && pool.isExhausted()) {
				candidates = turns.waitersUnservedSince(since).filter((waiter) -> waiter.demand.hasSession());
			}
		}
		Permit next = candidates.max(LIKELIEST_CAUSE).orElse(null);
		if (next != null) {
			this.admitted.add(next);
			this.last = next;
			this.lastNanos = nowNanos;
		}
		return next;
	}

	/** Number of permits that are held beyond the limit. */
	int held() {
		return this.admitted.size();
	}

	/** The connections that are taken, or that a holder is about to take. */
	private static int inUse(Turns turns, Collection<Permit> held, ConnectionPool pool) {
		int starting = (int) held.stream().filter((holder) -> !holder.hasBegun).count();
		return Math.max(pool.active().getAsInt() + starting, held.size() - turns.uncounted());
	}

	void released(Permit permit) {
		this.admitted.remove(permit);
		if (this.last == permit) {
			this.last = null;
		}
	}

}
