package io.queuestarter.internal.engine.delivery;

/**
 * What a record inherits from the records that it has superseded, and those from theirs.
 * Otherwise a key that changes often would never get its turn, and would hide that it
 * fails.
 *
 * @param count their number
 * @param sinceNanos when the first of them was polled
 * @param hasFailure whether one of them has failed
 * @param refusedUntilNanos the end of the delay after a refusal by a busy service, or
 * {@link DeliveryHistory#NOT_KNOWN} without one
 */
public record Predecessors(int count, long sinceNanos, boolean hasFailure, long refusedUntilNanos) {

	/** A superseded record and its own predecessors. */
	public static Predecessors of(Delivery older) {
		boolean isRefused = older.hasFailed() && older.failedAttempts().isOnlyRefused();
		Predecessors own = new Predecessors(1, older.admittedNanos(), older.hasFailed(),
				isRefused ? older.waitsUntil() : DeliveryHistory.NOT_KNOWN);
		Predecessors earlier = older.predecessors();
		return (earlier != null) ? own.after(earlier) : own;
	}

	/** These and earlier ones together. */
	public Predecessors after(Predecessors earlier) {
		return new Predecessors(Math.clamp((long) this.count + earlier.count, 1, Integer.MAX_VALUE),
				(earlier.sinceNanos - this.sinceNanos < 0) ? earlier.sinceNanos : this.sinceNanos,
				this.hasFailure || earlier.hasFailure, (this.refusedUntilNanos != DeliveryHistory.NOT_KNOWN)
						? this.refusedUntilNanos : earlier.refusedUntilNanos);
	}

}
