package io.queuestarter.internal.spring.outbox;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueException;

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

	/** A key with so many rows in one claim is busy. */
	private static final int BUSY_ROWS = 50;

	private static final long MOST_BYTES = 4L * 1024 * 1024;

	private static final long LONGEST_DELAY_SECONDS = 30;

	/** Longer than the producer needs to answer. */
	private static final long SLOW_DELAY_SECONDS = 20;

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
	 * @param keepsLease whether sends of earlier rounds are open
	 */
	Claim claim(boolean releases, boolean keepsLease) {
		return this.table.inTransaction(() -> {
			long now = this.table.now();
			if (due(releases ? -1 : 0, now, 1, Set.of()).isEmpty() || !this.lease.take()) {
				return Claim.NONE;
			}
			if (releases) {
				release(keys(
						"SELECT held_key FROM kafka_queue_outbox WHERE held_key IS NOT NULL AND service = ? GROUP BY held_key HAVING MAX(send_at) < 0",
						this.table.service()));
			}
			List<OutboxRow> ordered = nextOrdered();
			List<OutboxRow> rows = new ArrayList<>(withoutHeld(ordered));
			rows.addAll(claimTimed(now));
			if (rows.isEmpty() && !keepsLease) {
				this.lease.free();
			}
			return new Claim(rows, !rows.isEmpty() || !ordered.isEmpty());
		});
	}

	/**
	 * A locked row is being cancelled or replaced. The others lose their name, so that a
	 * cancel finds nothing, and a send makes a new row.
	 */
	private List<OutboxRow> claimTimed(long now) {
		List<Object[]> renamed = new ArrayList<>();
		List<OutboxRow> rows = read(due(1, now, MOST_ROWS, Set.of()),
				"AND send_at + 0 <= " + this.table.dialect().now + " ORDER BY send_at + 0, seq FOR UPDATE SKIP LOCKED",
				renamed);
		this.jdbc.batchUpdate("UPDATE kafka_queue_outbox SET id = ?, name = NULL WHERE id = ?", renamed);
		return rows;
	}

	/** Gives each named row a new id, and lists that with its old one. */
	private List<OutboxRow> read(List<String> ids, String rest, List<Object[]> renamed) {
		return ids.isEmpty() ? List.of() : this.jdbc.query(
				"SELECT id, name, topic, record_key, headers, payload, send_at, held_key, attempts, bytes FROM kafka_queue_outbox WHERE id "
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
							row.getInt("attempts"), Math.max(1, row.getLong("bytes")));
				}, arguments(ids.toArray(String[]::new)));
	}

	/**
	 * A busy key sends one row at a time, so the other keys must get past its rows. Each
	 * key still begins with its first row.
	 */
	private List<OutboxRow> nextOrdered() {
		List<OutboxRow> first = read(due(0, 0, MOST_ROWS, Set.of()), "ORDER BY seq", new ArrayList<>());
		Map<String, Integer> busy = new HashMap<>();
		first.stream()
			.flatMap((row) -> Stream.ofNullable(row.key()))
			.forEach((key) -> busy.merge(key, 1, Integer::sum));
		busy.values().removeIf((count) -> count < BUSY_ROWS);
		return busy.isEmpty() ? first
				: Stream
					.concat(first.stream().filter((row) -> busy.containsKey(row.key())),
							read(due(0, 0, MOST_ROWS, busy.keySet()), "ORDER BY seq", new ArrayList<>()).stream())
					.toList();
	}

	/**
	 * Ids of the first rows with a send_at between two times, within the limit of bytes.
	 */
	private List<String> due(long from, long to, int most, Set<String> withoutKeys) {
		List<Object> arguments = new ArrayList<>(List.of(this.table.service(), from, to));
		withoutKeys.forEach((key) -> arguments.add(key.getBytes(StandardCharsets.UTF_8)));
		List<String> ids = new ArrayList<>();
		AtomicLong bytes = new AtomicLong();
		this.jdbc.query("SELECT id, bytes FROM kafka_queue_outbox WHERE service = ? AND send_at >= ? AND send_at <= ?"
				+ " AND (record_key IS NULL OR record_key <> ?)".repeat(withoutKeys.size())
				+ " ORDER BY service, send_at, seq LIMIT " + most, (ResultSet row) -> {
					if (bytes.getAndAdd(row.getLong(2)) < MOST_BYTES) {
						ids.add(row.getString(1));
					}
				}, arguments.toArray());
		return ids;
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

	/** Deletes the rows that the broker has, and delays the refused and slow ones. */
	void finish(Results results, boolean keepsLease) {
		this.table.inTransaction(() -> {
			boolean hadLease = keepsLease ? this.lease.renew() : this.lease.free();
			delete(results.sent());
			if (hadLease) {
				release(results.freedKeys());
				delay(results.slow(), (row) -> SLOW_DELAY_SECONDS, (row) -> null);
				delay(results.refused().keySet(),
						(row) -> Math.min(1L << Math.min(row.attempts(), Byte.SIZE), LONGEST_DELAY_SECONDS),
						(row) -> textOf(Objects.requireNonNull(results.refused().get(row))));
			}
			return hadLease;
		});
	}

	/**
	 * A row without order gets the held_key 0, so that the index finds all delayed rows.
	 */
	private void delay(Collection<OutboxRow> rows, ToLongFunction<OutboxRow> seconds,
			Function<OutboxRow, @Nullable String> error) {
		if (rows.isEmpty()) {
			return;
		}
		this.jdbc.batchUpdate(
				"UPDATE kafka_queue_outbox SET attempts = ?, send_at = " + this.table.dialect().now
						+ " + ?, last_error = COALESCE(?, last_error), held_key = ? WHERE id = ?",
				rows, MOST_ROWS, (change, row) -> {
					change.setInt(1, row.attempts() + 1);
					change.setLong(2, 1_000 * seconds.applyAsLong(row));
					change.setString(3, error.apply(row));
					change.setLong(4, Objects.requireNonNullElse(row.orderKey(), 0L));
					change.setString(5, row.id());
				});
	}

	static String textOf(Exception error) {
		String text = (error instanceof QueueException) ? String.valueOf(error.getMessage())
				: NestedExceptionUtils.getMostSpecificCause(error).toString();
		return StringUtils.truncate(text, LONGEST_ERROR).replace('\0', ' ');
	}

	/**
	 * What a round has learned.
	 *
	 * @param sent rows that the broker has
	 * @param freedKeys keys that were held behind one of these
	 * @param refused rows whose send has failed
	 * @param slow rows whose send is still open
	 */
	record Results(List<OutboxRow> sent, List<Long> freedKeys, Map<OutboxRow, Exception> refused,
			List<OutboxRow> slow) {

		Results() {
			this(new ArrayList<>(), new ArrayList<>(), new LinkedHashMap<>(), new ArrayList<>());
		}

	}

	/**
	 * The work of one round.
	 *
	 * @param rows the rows to send; this instance has the lease if there are any
	 * @param mayHaveMore whether the next round should follow at once
	 */
	record Claim(List<OutboxRow> rows, boolean mayHaveMore) {

		static final Claim NONE = new Claim(List.of(), false);

	}

}
