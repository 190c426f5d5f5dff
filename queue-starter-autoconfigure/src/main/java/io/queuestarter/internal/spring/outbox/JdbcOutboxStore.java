package io.queuestarter.internal.spring.outbox;

import java.util.List;
import java.util.function.IntSupplier;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;

/**
 * Writes rows in the caller's transaction. <em>Thread-safe.</em>
 *
 * @param table the table
 * @param caller checks that transaction
 * @param onCommit runs after a due row was committed
 */
/*
 * A name decides the primary key of its row. With a second unique index, InnoDB would
 * lock gaps, and transactions with different names would deadlock.
 */
public record JdbcOutboxStore(OutboxTable table, CallerTransaction caller, Runnable onCommit) implements OutboxStore {

	private static final List<String> COLUMNS = List.of("id", "service", "topic", "name", "bytes", "record_key",
			"headers", "payload", "due_at", "send_at");

	@Override
	public void add(ProducerRecord<byte[], byte[]> record, @Nullable Name name, @Nullable Due due) {
		this.caller.require(record.topic());
		Dialect dialect = this.table.dialect();
		boolean isOrdered = name == null && due == null;
		long millis = (due != null) ? due.millis() : 0;
		String time = (due == null || due.isDelay()) ? dialect.now + " + ?" : "GREATEST(" + dialect.now + ", ?)";
		String values = "VALUES (?, ?, ?, ?, ?, ?, ?, ?, " + time + ", " + (isOrdered ? "?" : time) + ")";
		String sql = (name != null) ? dialect.upsert(COLUMNS, values)
				: "INSERT INTO kafka_queue_outbox (" + String.join(", ", COLUMNS) + ") " + values;
		explained(() -> this.table.jdbc().update(sql, (row) -> {
			row.setString(1, (name != null) ? idOf(name) : OutboxTable.newId());
			row.setString(2, this.table.service());
			row.setString(3, record.topic());
			row.setString(4, (name != null) ? name.text() : null);
			row.setLong(5, Outbox.sizeOf(record));
			row.setBytes(6, record.key());
			row.setBytes(7, HeaderBytes.write(record.headers()));
			row.setBytes(8, record.value());
			row.setLong(9, millis);
			row.setLong(10, millis);
		}));
		if (millis == 0) {
			AfterCommit.run(this.onCommit, () -> {
			});
		}
	}

	@Override
	public boolean cancel(Name name) {
		this.caller.require(name.topic());
		return explained(() -> delete(idOf(name))) > 0;
	}

	/**
	 * The row is first made to exist, and locked. InnoDB would lock the gap of a missing
	 * one, and PostgreSQL would miss one that is being replaced.
	 */
	private int delete(String id) {
		boolean reserves = this.table.dialect() != Dialect.H2;
		if (reserves) {
			this.table.reserve(id);
		}
		int deleted = this.table.jdbc().update("DELETE FROM kafka_queue_outbox WHERE id = ? AND topic IS NOT NULL", id);
		if (reserves && deleted == 0) {
			this.table.jdbc().update("DELETE FROM kafka_queue_outbox WHERE id = ?", id);
		}
		return deleted;
	}

	private String idOf(Name name) {
		return this.table.idOf(name.topic(), name.lane(), name.text());
	}

	private int explained(IntSupplier statement) {
		try {
			this.table.requireOwnDatabase();
			return statement.getAsInt();
		}
		catch (BadSqlGrammarException ex) {
			QueueConfigurationException missing = this.table.missing();
			missing.addSuppressed(ex);
			throw missing;
		}
	}

}
