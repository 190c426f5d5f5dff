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
		OutboxSchema schema = checkedSchema(record.topic());
		Dialect dialect = schema.dialect();
		boolean isOrdered = name == null && due == null;
		long millis = (due != null) ? due.millis() : 0;
		String time = (due == null || due.isDelay()) ? dialect.now() + " + ?" : "GREATEST(" + dialect.now() + ", ?)";
		String values = "VALUES (?, ?, ?, ?, ?, ?, ?, ?, " + time + ", " + (isOrdered ? "?" : time) + ")";
		String sql = (name != null) ? schema.withoutSnapshot() + dialect.upsert(schema.table(), COLUMNS, values)
				: "INSERT INTO " + schema.table() + " (" + String.join(", ", COLUMNS) + ") " + values;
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
		OutboxSchema schema = checkedSchema(name.topic());
		return explained(() -> (schema.dialect() == Dialect.POSTGRESQL) ? deleteByAddress(schema, idOf(name))
				: delete(schema, idOf(name))) > 0;
	}

	/** Throws unless a row would follow the caller's transaction, and would be sent. */
	private OutboxSchema checkedSchema(String topic) {
		this.caller.require(topic);
		OutboxSchema schema = this.table.schemaForCaller();
		this.table.relayDatabase().require(this.table.jdbc(), schema.dialect());
		return schema;
	}

	/**
	 * The row is first made to exist, because InnoDB would lock the gap of a missing one.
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
	 * For PostgreSQL, a search by id reads a page of the index or the whole table, so
	 * serializable transactions with different names would conflict. The upsert does not
	 * count as a read, also finds a row that is being replaced, and returns its address.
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

	private int explained(IntSupplier statement) {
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
