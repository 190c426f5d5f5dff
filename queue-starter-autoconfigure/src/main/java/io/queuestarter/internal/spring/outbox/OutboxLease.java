package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.UUID;

/**
 * The right to claim the outbox rows of a service, which one instance has at a time. The
 * lease is a row of the outbox's table: {@code name} is the last holder, and {@code
 * due_at} the expiry, or 0 after the holder has freed it. Each change locks the row until
 * the transaction ends. <em>Relay thread only.</em>
 */
final class OutboxLease {

	/**
	 * How long the lease lasts without renewal. After a crash, the other instances wait
	 * this long.
	 */
	static final Duration DURATION = Duration.ofSeconds(10);

	/** Time after which the holder renews the lease. */
	static final Duration RENEWAL_INTERVAL = DURATION.dividedBy(4);

	private final OutboxTable table;

	private final String id;

	private final String holder = "lease of " + UUID.randomUUID();

	private boolean isHeld;

	OutboxLease(OutboxTable table) {
		this.table = table;
		this.id = table.leaseId();
	}

	/** Whether this instance held the lease when it last read or changed the row. */
	boolean isHeld() {
		return this.isHeld;
	}

	State read(OutboxSession session) {
		State state = session.jdbc()
			.query("SELECT " + session.dialect().now() + ", MAX(name), MAX(due_at) FROM " + this.table.name()
					+ " WHERE id = ?",
					(row, number) -> new State(row.getLong(1), this.holder.equals(row.getString(2)), row.getLong(3)),
					this.id)
			.get(0);
		this.isHeld = state.isOwn() && !state.isFree();
		return state;
	}

	/**
	 * Takes the lease, and creates its row if necessary. Returns false if another
	 * instance holds it.
	 */
	boolean take(OutboxSession session) {
		if (update(session, "OR due_at <= " + session.dialect().now())) {
			return true;
		}
		if (session.queryNumber("SELECT COUNT(*) FROM " + this.table.name() + " WHERE id = ?", this.id) > 0) {
			return false;
		}
		session.jdbc().update(this.table.schema().reserve(), this.id, this.table.service());
		return update(session, "OR due_at = 0");
	}

	/**
	 * Locks the lease's row, and renews the lease only if that is due. An update in each
	 * round would leave row versions that the database must keep while any old
	 * transaction is open.
	 * @return false if another instance has taken the lease meanwhile
	 */
	boolean keep(OutboxSession session, State state) {
		if (state.end() - state.now() < DURATION.minus(RENEWAL_INTERVAL).toMillis()) {
			return renew(session);
		}
		this.isHeld = !session.jdbc()
			.queryForList("SELECT id FROM " + this.table.name() + " WHERE id = ? AND name = ? FOR UPDATE", this.id,
					this.holder)
			.isEmpty();
		return this.isHeld;
	}

	/** Returns false if another instance has taken the lease meanwhile. */
	boolean renew(OutboxSession session) {
		return update(session, "");
	}

	/**
	 * Makes this instance the holder for {@link #DURATION} from now, if it was the last
	 * holder or the given condition is met.
	 */
	private boolean update(OutboxSession session, String orCondition) {
		this.isHeld = session.jdbc()
			.update("UPDATE " + this.table.name() + " SET name = ?, due_at = " + session.dialect().now()
					+ " + ? WHERE id = ? AND (name = ? " + orCondition + ")", this.holder, DURATION.toMillis(), this.id,
					this.holder) > 0;
		return this.isHeld;
	}

	/** Frees the lease, and returns whether this instance was still its last holder. */
	boolean free(OutboxSession session) {
		this.isHeld = false;
		return session.jdbc()
			.update("UPDATE " + this.table.name() + " SET due_at = 0 WHERE id = ? AND name = ?", this.id,
					this.holder) > 0;
	}

	/**
	 * The row of the lease.
	 *
	 * @param now the database's time, in milliseconds since 1970
	 * @param isOwn whether this instance was the last to take it
	 * @param end when it expires
	 */
	record State(long now, boolean isOwn, long end) {

		boolean isFree() {
			return this.end <= this.now;
		}

	}

}
