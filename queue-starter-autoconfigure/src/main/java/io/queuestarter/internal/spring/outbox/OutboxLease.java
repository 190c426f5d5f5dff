package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.UUID;

/**
 * The right to send the rows of a service, which one instance has at a time. Call it
 * within a transaction. <em>Relay thread only.</em>
 */
final class OutboxLease {

	/** After a crash, the other instances wait this long. */
	static final Duration LIFE = Duration.ofSeconds(10);

	private final OutboxTable table;

	private final String id;

	private final String holder = "lease of " + UUID.randomUUID();

	OutboxLease(OutboxTable table) {
		this.table = table;
		this.id = table.idOf("lease");
	}

	/** Returns false if another instance has it. */
	boolean take() {
		if (update("OR due_at <= " + this.table.dialect().now)) {
			return true;
		}
		if (this.table.has(this.id)) {
			return false;
		}
		this.table.reserve(this.id);
		return update("OR due_at = 0");
	}

	/** Returns false if another instance has taken it meanwhile. */
	boolean renew() {
		return update("");
	}

	private boolean update(String otherwise) {
		return this.table.jdbc()
			.update("UPDATE kafka_queue_outbox SET name = ?, due_at = " + this.table.dialect().now
					+ " + ? WHERE id = ? AND (name = ? " + otherwise + ")", this.holder, LIFE.toMillis(), this.id,
					this.holder) > 0;
	}

	/**
	 * Returns whether this instance still had it. Nobody takes it before the transaction
	 * ends.
	 */
	boolean free() {
		return this.table.jdbc()
			.update("UPDATE kafka_queue_outbox SET due_at = 0 WHERE id = ? AND name = ?", this.id, this.holder) > 0;
	}

}
