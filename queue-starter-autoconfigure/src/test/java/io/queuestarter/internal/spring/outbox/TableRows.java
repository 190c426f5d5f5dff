package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Writes and reads the outbox rows of service {@code shop} with plain SQL. A label such
 * as {@code a1} is the id and the payload of a row, and its first letter is the key.
 */
final class TableRows {

	static final String SCRIPT = "io/queuestarter/outbox/schema-h2.sql";

	/** A change that makes one row as large as a whole claim. */
	static final String FILLS_A_CLAIM = "bytes = 4 * 1024 * 1024";

	final OutboxTable table;

	private final SimulatedDatabase database;

	private long seq;

	TableRows(SimulatedDatabase database) {
		this.database = database;
		database.run(SCRIPT);
		this.table = new OutboxTable(database, "shop");
		this.table.schema();
		database.calls.clear();
	}

	/** Adds rows for topic {@code orders} that are sent at once and in order. */
	void add(String... labels) {
		insert(0, labels);
	}

	void schedule(long delayMillis, String... labels) {
		insert(this.database.now() + delayMillis, labels);
	}

	private void insert(long sendAt, String... labels) {
		this.database.jdbc.batchUpdate(
				"INSERT INTO kafka_queue_outbox (id, seq, service, topic, bytes, record_key, payload, due_at, send_at) "
						+ "VALUES (?, ?, 'shop', 'orders', 100, ?, ?, ?, ?)",
				Stream.of(labels)
					.map((label) -> new Object[] { label, ++this.seq, Broker.bytes(label.substring(0, 1)),
							Broker.bytes(label), Math.max(sendAt, this.database.now()), sendAt })
					.toList());
	}

	/** Changes the rows whose labels match a pattern of SQL. */
	void change(String labels, String assignments) {
		this.database.jdbc
			.update("UPDATE kafka_queue_outbox SET " + assignments + " WHERE topic IS NOT NULL AND id LIKE ?", labels);
	}

	void delete(String label) {
		this.database.jdbc.update("DELETE FROM kafka_queue_outbox WHERE id = ?", label);
	}

	/** The labels of the rows that are still in the table. */
	List<String> left() {
		return column("UTF8TOSTRING(payload)");
	}

	List<String> column(String expression) {
		return this.database.jdbc.queryForList(
				"SELECT " + expression + " FROM kafka_queue_outbox WHERE topic IS NOT NULL ORDER BY seq", String.class);
	}

	/** The time until the lease expires; 0 if it is free. */
	long leaseMillis() {
		return Math.max(0,
				this.database.jdbc.queryForObject(
						"SELECT COALESCE(MAX(due_at), 0) FROM kafka_queue_outbox WHERE topic IS NULL", Long.class)
						- this.database.now());
	}

	void letAnotherInstanceTakeTheLease() {
		assertThat(this.table.inTransaction(new OutboxLease(this.table)::take)).isTrue();
	}

	/** The claims of a further instance. */
	OutboxClaims newClaims() {
		return new OutboxClaims(this.table, new RelayConnection(this.table, this.database.clock), this.database.clock);
	}

	static List<String> labels(List<OutboxRow> rows) {
		return rows.stream().map((row) -> new String(row.payload(), StandardCharsets.UTF_8)).toList();
	}

}
