package io.queuestarter.internal.spring.outbox;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.StringUtils;

/** The transactions before and after the sends of a round. <em>Relay thread only.</em> */
/*
 * Each round starts from the lowest seq that is visible, because rows commit out of
 * order.
 *
 * A refused row gets a later send_at, and its held_key. Later rows of that key get the
 * same held_key and the send_at -1, so that they fill no round. They return when no
 * refused row has it.
 */
final class OutboxClaims {

	/** Of the ordered rows, and again of the others, so that neither starves. */
	private static final int MOST_ROWS = 500;

	private static final long MOST_BYTES = 4L * 1024 * 1024;

	private static final long LONGEST_DELAY_SECONDS = 30;

	private static final int LONGEST_ERROR = 450;

	private final OutboxTable table;

	private final JdbcTemplate jdbc;

	private final OutboxLease lease;

	OutboxClaims(OutboxTable table) {
		this.table = table;
		this.jdbc = table.jdbc();
		this.lease = new OutboxLease(table);
	}

	/**
	 * Takes the lease and the next rows. It writes nothing while no row is due.
	 * @param releases whether to look for rows whose refused row an operator has deleted
	 */
	Claim claim(boolean releases) {
		return this.table.inTransaction(() -> {
			long now = this.table.now();
			if (due(releases ? -1 : 0, now, 1).isEmpty() || !this.lease.take()) {
				return new Claim(List.of(), false);
			}
			if (releases) {
				release(keys(
						"SELECT held_key FROM kafka_queue_outbox WHERE held_key IS NOT NULL AND service = ? GROUP BY held_key HAVING MAX(send_at) < 0",
						this.table.service()));
			}
			List<OutboxRow> ordered = read(due(0, 0, MOST_ROWS), "ORDER BY seq", new ArrayList<>());
			List<OutboxRow> rows = new ArrayList<>(withoutHeld(ordered));
			rows.addAll(claimTimed(now));
			if (rows.isEmpty()) {
				this.lease.free();
			}
			return new Claim(rows, !rows.isEmpty() || !ordered.isEmpty());
		});
	}

	/**
	 * Ids of the first rows with a send_at between two times, within the limit of bytes.
	 */
	private List<String> due(long from, long to, int most) {
		List<String> ids = new ArrayList<>();
		AtomicLong bytes = new AtomicLong();
		this.jdbc.query(
				"SELECT id, bytes FROM kafka_queue_outbox WHERE service = ? AND send_at >= ? AND send_at <= ? ORDER BY service, send_at, seq LIMIT "
						+ most,
				(ResultSet row) -> {
					if (bytes.getAndAdd(row.getLong(2)) < MOST_BYTES) {
						ids.add(row.getString(1));
					}
				}, this.table.service(), from, to);
		return ids;
	}

	/**
	 * A locked row is being cancelled or replaced. The others lose their name, so that a
	 * cancel finds nothing, and a send makes a new row.
	 */
	private List<OutboxRow> claimTimed(long now) {
		List<Object[]> renamed = new ArrayList<>();
		List<OutboxRow> rows = read(due(1, now, MOST_ROWS),
				"AND send_at + 0 <= " + this.table.dialect().now + " ORDER BY send_at + 0, seq FOR UPDATE SKIP LOCKED",
				renamed);
		this.jdbc.batchUpdate("UPDATE kafka_queue_outbox SET id = ?, name = NULL WHERE id = ?", renamed);
		return rows;
	}

	/** Gives each named row a new id, and lists that with its old one. */
	private List<OutboxRow> read(List<String> ids, String rest, List<Object[]> renamed) {
		return ids.isEmpty() ? List.of() : this.jdbc.query(
				"SELECT id, name, topic, record_key, headers, payload, send_at, held_key, attempts FROM kafka_queue_outbox WHERE id "
						+ among(ids.size()) + " " + rest,
				(row, number) -> {
					String id = row.getString("id");
					if (row.getString("name") != null) {
						id = OutboxTable.newId();
						renamed.add(new Object[] { id, row.getString("id") });
					}
					byte[] keyBytes = row.getBytes("record_key");
					String key = (keyBytes != null) ? new String(keyBytes, StandardCharsets.UTF_8) : null;
					String topic = row.getString("topic");
					boolean isOrdered = row.getLong("send_at") == 0 || row.getLong("held_key") != 0;
					Long orderKey = (key != null && isOrdered)
							? ByteBuffer.wrap(this.table.digest(topic, key)).getLong() : null;
					return new OutboxRow(id, topic, key, row.getBytes("headers"), row.getBytes("payload"), orderKey,
							row.getInt("attempts"));
				}, arguments(ids.toArray(String[]::new)));
	}

	private List<OutboxRow> withoutHeld(List<OutboxRow> rows) {
		Long[] keys = rows.stream().flatMap((row) -> Stream.ofNullable(row.orderKey())).distinct().toArray(Long[]::new);
		Set<Long> held = (keys.length > 0) ? new HashSet<>(
				keys("SELECT DISTINCT held_key FROM kafka_queue_outbox WHERE held_key IS NOT NULL AND held_key "
						+ among(keys.length), arguments(keys)))
				: new HashSet<>();
		this.jdbc.batchUpdate("UPDATE kafka_queue_outbox SET send_at = -1, held_key = ? WHERE id = ?",
				rows.stream()
					.filter((row) -> held.contains(row.orderKey()))
					.map((row) -> new Object[] { Objects.requireNonNull(row.orderKey()), row.id() })
					.toList());
		return rows.stream().filter((row) -> !held.contains(row.orderKey())).toList();
	}

	private List<Long> keys(String sql, Object... arguments) {
		return this.jdbc.query(sql, (row, number) -> row.getLong(1), arguments);
	}

	private void release(List<Long> keys) {
		this.jdbc.batchUpdate(
				"UPDATE kafka_queue_outbox SET send_at = 0, held_key = NULL WHERE held_key = ? AND send_at < 0",
				keys.stream().map((key) -> new Object[] { key }).toList());
	}

	/** An array keeps the statement the same for any number of values. */
	private String among(int count) {
		return (this.table.dialect() != Dialect.POSTGRESQL) ? "IN (?" + ", ?".repeat(count - 1) + ")" : "= ANY (?)";
	}

	private Object[] arguments(Object[] values) {
		return (this.table.dialect() != Dialect.POSTGRESQL) ? values : new Object[] { values };
	}

	/** Returns false if the lease is lost. */
	boolean renew() {
		return this.table.inTransaction(this.lease::renew);
	}

	/**
	 * Deletes the rows that the broker has, delays those that it has refused, and frees
	 * the lease.
	 */
	void finish(List<OutboxRow> sent, Map<OutboxRow, String> refused) {
		this.table.inTransaction(() -> {
			boolean hadLease = this.lease.free();
			delete(sent);
			if (hadLease) {
				release(sent.stream()
					.filter((row) -> row.attempts() > 0)
					.flatMap((row) -> Stream.ofNullable(row.orderKey()))
					.toList());
				delay(refused);
			}
			return hadLease;
		});
	}

	/**
	 * For a list of ids, MariaDB may read a small table whole, and would wait for the
	 * rows of open transactions.
	 */
	private void delete(List<OutboxRow> rows) {
		if (this.table.dialect() == Dialect.POSTGRESQL) {
			this.jdbc.update("DELETE FROM kafka_queue_outbox WHERE id = ANY (?)",
					arguments(rows.stream().map(OutboxRow::id).toArray(String[]::new)));
		}
		else {
			this.jdbc.batchUpdate("DELETE FROM kafka_queue_outbox WHERE id = ?",
					rows.stream().map((row) -> new Object[] { row.id() }).toList());
		}
	}

	/**
	 * A row without order gets the held_key 0, so that the index finds all refused rows.
	 */
	private void delay(Map<OutboxRow, String> refused) {
		List<Object[]> changes = new ArrayList<>();
		refused.forEach((row,
				error) -> changes.add(new Object[] {
						1_000 * Math.min(1L << Math.min(row.attempts(), Byte.SIZE), LONGEST_DELAY_SECONDS),
						StringUtils.truncate(error, LONGEST_ERROR).replace('\0', ' '),
						Objects.requireNonNullElse(row.orderKey(), 0L), row.id() }));
		this.jdbc.batchUpdate("UPDATE kafka_queue_outbox SET attempts = attempts + 1, send_at = "
				+ this.table.dialect().now + " + ?, last_error = ?, held_key = ? WHERE id = ?", changes);
	}

	/**
	 * The work of one round.
	 *
	 * @param rows the rows to send; this instance has the lease if there are any
	 * @param mayHaveMore whether the next round should follow at once
	 */
	record Claim(List<OutboxRow> rows, boolean mayHaveMore) {

	}

}
