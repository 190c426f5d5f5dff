package io.queuestarter.internal.spring.outbox;

import java.sql.PreparedStatement;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;

/**
 * Adds, replaces and cancels outbox rows in the transaction of the application's thread.
 * The relay sends them to Kafka after the commit. Only a record that the application has
 * named can be replaced or cancelled. <em>Thread-safe.</em>
 *
 * @param caller checks the application's transaction
 * @param onCommit wakes the relay after a due row was committed
 */
/*
 * The primary key of a named row is derived from its name. With a second unique index,
 * InnoDB would lock gaps, and transactions with different names would deadlock.
 *
 * A row without name and due time gets send_at 0, which means "at once, in the order of
 * its key".
 */
public record JdbcOutboxStore(OutboxTable table, CallerTransaction caller, Runnable onCommit) implements OutboxStore {

	private static final List<String> COLUMNS = List.of("id", "service", "topic", "name", "bytes", "record_key",
			"headers", "payload", "due_at", "send_at");

	@Override
	public void add(ProducerRecord<byte[], byte[]> record, @Nullable Name name, @Nullable Due due) {
		OutboxSchema schema = checkedSchema(record.topic());
		Dialect dialect = schema.dialect();
		boolean isOrdered = name == null && due == null;
		long millis = (due != null) ? due.millis() : 0;
		String time = (due == null || due.isDelay()) ? dialect.now() + " + ?" : "GREATEST(" + dialect.now() + ", ?)";
		String values = "VALUES (?, ?, ?, ?, ?, ?, ?, ?, " + time + ", " + (isOrdered ? "?" : time) + ")";
		String sql = (name != null) ? schema.withoutSnapshot() + dialect.upsert(schema.table(), COLUMNS, values)
				: "INSERT INTO " + schema.table() + " (" + String.join(", ", COLUMNS) + ") " + values;
		explainMissingTable(() -> this.table.jdbc().update(sql, (row) -> {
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
		OutboxSchema schema = checkedSchema(name.topic());
		return explainMissingTable(() -> (schema.dialect() == Dialect.POSTGRESQL) ? deleteByAddress(schema, idOf(name))
				: delete(schema, idOf(name))) > 0;
	}

	/**
	 * Throws unless a row would commit with the caller's transaction, and in the database
	 * that the relay reads.
	 */
	private OutboxSchema checkedSchema(String topic) {
		this.caller.require(topic);
		OutboxSchema schema = this.table.schemaForCaller();
		this.table.relayDatabase().require(this.table.jdbc(), schema.dialect());
		return schema;
	}

	/**
	 * Deletes a row, and returns 1 if it had a record. If the row is missing, a
	 * placeholder without a topic is inserted first, because InnoDB would otherwise lock
	 * the gap in the index.
	 */
	private int delete(OutboxSchema schema, String id) {
		JdbcTemplate jdbc = this.table.jdbc();
		boolean reserves = schema.dialect() != Dialect.H2;
		if (reserves) {
			jdbc.update(schema.reserve(), id, this.table.service());
		}
		String delete = schema.withoutSnapshot() + "DELETE FROM " + schema.table() + " WHERE id = ?";
		int deleted = jdbc.update(delete + " AND topic IS NOT NULL", id);
		if (reserves && deleted == 0) {
			jdbc.update(delete, id);
		}
		return deleted;
	}

	/**
	 * Deletes a row on PostgreSQL by its physical address ({@code ctid}). A search by id
	 * would read a page of the index or the whole table, so serializable transactions
	 * with different names would conflict. Instead, the upsert of a placeholder returns
	 * the address. It does not count as a read, and also finds a row that is being
	 * replaced.
	 */
	private int deleteByAddress(OutboxSchema schema, String id) {
		JdbcTemplate jdbc = this.table.jdbc();
		Map<String, @Nullable Object> row = jdbc.queryForMap(
				schema.reserve()
						+ " RETURNING ctid::text AS address, topic, current_setting('enable_seqscan') AS scans",
				id, this.table.service());
		// The planner would rather scan a small table. The caller gets its setting back.
		jdbc.execute(
				"SET LOCAL enable_seqscan = off; DELETE FROM " + schema.table()
						+ " WHERE ctid = ?::tid AND CONCAT(id, '') = ?; SELECT set_config('enable_seqscan', ?, true)",
				(PreparedStatement statement) -> {
					statement.setObject(1, row.get("address"));
					statement.setString(2, id);
					statement.setObject(3, row.get("scans"));
					return statement.execute();
				});
		return (row.get("topic") != null) ? 1 : 0;
	}

	private String idOf(Name name) {
		return this.table.idOf(name.topic(), name.lane(), name.text());
	}

	private int explainMissingTable(IntSupplier statement) {
		try {
			return statement.getAsInt();
		}
		catch (BadSqlGrammarException ex) {
			QueueConfigurationException missing = OutboxSchema.missing(this.table.schema().dialect());
			missing.addSuppressed(ex);
			throw missing;
		}
	}

}
