package io.queuestarter.internal.engine.delivery;

import org.jspecify.annotations.Nullable;

/**
 * What a record inherits from the records that it has superseded, and those from theirs.
 * Otherwise a key that changes often would never get its turn, and would hide that it
 * fails.
 *
 * @param count their number
 * @param sinceNanos when the first of them was polled
 * @param hasFailure whether one of them has failed
 * @param refusedUntilNanos the end of the delay after a refusal by a busy service, or
 * {@link Delivery#NOT_KNOWN} without one
 * @param failingSinceNanos the start of their first failed attempt, or null without one.
 * Asking for a delay is no failure, and ends the failures before it
 */
public record Predecessors(int count, long sinceNanos, boolean hasFailure, long refusedUntilNanos,
		@Nullable Long failingSinceNanos) {

	/** A superseded record and its own predecessors. */
	public static Predecessors of(Delivery older) {
		boolean isRefused = older.hasFailed() && older.failedAttempts().isOnlyRefused();
		Predecessors own = new Predecessors(1, older.polled().admittedNanos(), older.hasFailed(),
				isRefused ? older.waits().waitsUntil() : Delivery.NOT_KNOWN,
				older.hasFailed() ? older.failedAttempts().firstStartNanos() : null);
		Predecessors earlier = older.order().predecessors();
		Predecessors all = (earlier != null) ? own.after(earlier) : own;
		return older.waits().waitedFor(WaitReason.RETRY_AFTER)
				? new Predecessors(all.count, all.sinceNanos, all.hasFailure, all.refusedUntilNanos, null) : all;
	}

	/** These and earlier ones together. */
	public Predecessors after(Predecessors earlier) {
		return new Predecessors(Math.clamp((long) this.count + earlier.count, 1, Integer.MAX_VALUE),
				(earlier.sinceNanos - this.sinceNanos < 0) ? earlier.sinceNanos : this.sinceNanos,
				this.hasFailure || earlier.hasFailure,
				(this.refusedUntilNanos != Delivery.NOT_KNOWN) ? this.refusedUntilNanos : earlier.refusedUntilNanos,
				(earlier.failingSinceNanos != null) ? earlier.failingSinceNanos : this.failingSinceNanos);
	}

}
