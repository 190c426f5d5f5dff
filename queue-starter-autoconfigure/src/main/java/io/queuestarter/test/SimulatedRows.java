package io.queuestarter.test;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.spring.outbox.OutboxStore;

/**
 * The outbox table of a {@link QueueSimulator}, in memory. Each call of a handler acts as
 * a transaction: the rows are saved before its first change, and are restored if its
 * attempt fails. <em>Not thread-safe.</em>
 */
final class SimulatedRows implements OutboxStore {

	private final TimeSource clock;

	private final AttemptJournal attempts;

	private List<Row> rows = new ArrayList<>();

	private @Nullable Transaction open;

	SimulatedRows(TimeSource clock, AttemptJournal attempts) {
		this.attempts = attempts;
		this.clock = clock;
	}

	@Override
	public void add(ProducerRecord<byte[], byte[]> record, @Nullable Name name, @Nullable Due due) {
		switchTransaction();
		this.rows.removeIf((row) -> name != null && name.equals(row.name()));
		long now = this.clock.now().toEpochMilli();
		this.rows.add(new Row(record, name, (due != null) ? due.millis() + (due.isDelay() ? now : 0) : now));
	}

	@Override
	public boolean cancel(Name name) {
		switchTransaction();
		return this.rows.removeIf((row) -> name.equals(row.name()));
	}

	List<ProducerRecord<byte[], byte[]>> takeDue() {
		switchTransaction();
		long now = this.clock.now().toEpochMilli();
		List<ProducerRecord<byte[], byte[]>> due = this.rows.stream()
			.filter((row) -> row.dueMillis() <= now)
			.map(Row::record)
			.toList();
		this.rows.removeIf((row) -> row.dueMillis() <= now);
		return due;
	}

	/**
	 * Commits or rolls back the transaction of an earlier attempt, and opens one for the
	 * running attempt, if any. All handlers run on one thread, so the earlier handler has
	 * returned by now.
	 */
	private void switchTransaction() {
		Attempt caller = this.attempts.running();
		if (this.open != null && !this.open.attempt().equals(caller)) {
			this.rows = this.open.hasFailed() ? this.open.before() : this.rows;
			this.open = null;
		}
		if (this.open == null && caller != null) {
			this.open = new Transaction(caller, new ArrayList<>(this.rows));
		}
	}

	private record Row(ProducerRecord<byte[], byte[]> record, @Nullable Name name, long dueMillis) {

	}

	/**
	 * The attempt whose handler has changed the rows, and the rows to restore if it
	 * fails.
	 */
	private record Transaction(Attempt attempt, List<Row> before) {

		/**
		 * Whether the attempt has a result, but its record is not settled, for example
		 * because it waits for a retry.
		 */
		boolean hasFailed() {
			return this.attempt.isDecided() && this.attempt.delivery().state() != DeliveryState.SETTLED;
		}

	}

}
