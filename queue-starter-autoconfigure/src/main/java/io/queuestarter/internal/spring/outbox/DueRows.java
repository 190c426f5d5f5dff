package io.queuestarter.internal.spring.outbox;

import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongBinaryOperator;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Selects the outbox rows that the relay sends in one round, so that no busy key, failing
 * topic or locked row keeps the others waiting. It first finds them without their
 * payloads, and then reads them by id.
 * <p>
 * The column {@code send_at} tells the kinds of rows apart:
 * <ul>
 * <li>0: an <em>ordered</em> row, sent at once and in the order of {@code seq} within its
 * key</li>
 * <li>above 0: a <em>timed</em> row (scheduled, named or retried), sent at that time</li>
 * <li>-1: a row that is held behind a delayed row of its key</li>
 * </ul>
 * <p>
 * The expression {@code send_at + 0} keeps the database from using the index for that
 * term. <em>Relay thread only.</em>
 *
 * @param session has the transaction
 * @param now the database's time, in milliseconds since 1970
 * @param failingTopics topics to which this instance could not send lately
 */
record DueRows(OutboxTable table, OutboxSession session, long now, Set<String> failingTopics) {

	/**
	 * The limit of one query. Ordered and timed rows are queried separately, so that
	 * neither kind starves.
	 */
	static final int MAX_ROWS = 500;

	/**
	 * An instance retries the rows of its failing topics this much later. So any instance
	 * that does reach Kafka gets them first.
	 */
	static final long YIELD_SECONDS = 2;

	/** A key with so many rows in one claim is busy. */
	private static final int BUSY_ROWS = 50;

	/**
	 * A result also ends once its records have this size together. The first row is
	 * always included.
	 */
	private static final long MAX_BYTES = 4L * 1024 * 1024;

	private static final String SKIP_LOCKED = " FOR UPDATE SKIP LOCKED";

	/** Whether any row is due, or is held behind a delayed row of its key. */
	boolean exist() {
		return !this.session.jdbc()
			.queryForList(
					"SELECT id FROM " + this.table.name()
							+ " WHERE service = ? AND send_at <= ? ORDER BY service, send_at, seq LIMIT 1",
					this.table.service(), this.now)
			.isEmpty();
	}

	/**
	 * Finds the due rows without their payloads.
	 * @param from a position in the index before which no row is due
	 */
	Found find(ScanStart.Position from) {
		return new Found(ordered(new Condition("send_at = 0 AND seq >= ?", List.of(from.seq()))),
				withHealthyTopics(timed(from), ""));
	}

	/**
	 * Finds ordered rows. The rows of one key are sent one at a time, so if a full result
	 * has busy keys, a second query finds the rows of the other keys. Each key still
	 * begins with its first row.
	 */
	private List<Entry> ordered(Condition isDue) {
		List<Entry> first = withHealthyTopics(isDue, "");
		Map<ByteBuffer, Integer> busy = new HashMap<>();
		first.stream()
			.flatMap((entry) -> Stream.ofNullable(entry.key()))
			.forEach((key) -> busy.merge(key, 1, Integer::sum));
		busy.values().removeIf((count) -> count < BUSY_ROWS);
		if (busy.isEmpty() || !isFull(first)) {
			return first;
		}
		Condition isQuiet = isDue.and("record_key IS NULL OR record_key" + notIn(busy.size()),
				busy.keySet().stream().map(ByteBuffer::array).toList());
		return Stream
			.concat(first.stream().filter((entry) -> busy.containsKey(entry.key())),
					withHealthyTopics(isQuiet, "").stream())
			.toList();
	}

	/**
	 * The condition for due timed rows. The retries for failing topics count as due only
	 * {@link #YIELD_SECONDS} later.
	 */
	private Condition timed(ScanStart.Position from) {
		Condition isDue = new Condition("send_at >= ? AND send_at <= ?", List.of(from.sendAt(), this.now));
		return this.failingTopics.isEmpty() ? isDue
				: isDue.and("attempts = 0 OR send_at + 0 <= ? OR topic" + notIn(this.failingTopics.size()),
						Stream.<Object>concat(Stream.of(this.now - 1_000 * YIELD_SECONDS), this.failingTopics.stream())
							.toList());
	}

	/**
	 * Finds rows. If the result is full and has rows of failing topics, a second query
	 * finds the rows of the other topics.
	 */
	private List<Entry> withHealthyTopics(Condition condition, String lock) {
		List<Entry> first = queryFirst(condition, lock);
		List<Entry> failing = first.stream().filter((entry) -> this.failingTopics.contains(entry.topic())).toList();
		if (failing.isEmpty() || !isFull(first)) {
			return first;
		}
		Condition isHealthy = condition.and("topic" + notIn(this.failingTopics.size()), this.failingTopics);
		return Stream.concat(failing.stream(), queryFirst(isHealthy, lock).stream()).toList();
	}

	private List<Entry> queryFirst(Condition condition, String lock) {
		Condition own = condition.and("service = ?", List.of(this.table.service()));
		List<Entry> entries = new ArrayList<>();
		AtomicLong bytes = new AtomicLong();
		this.session.jdbc()
			.query("SELECT id, topic, record_key, seq, send_at, bytes FROM " + this.table.name() + " WHERE " + own.sql()
					+ " ORDER BY service, send_at, seq LIMIT " + MAX_ROWS + lock, (ResultSet row) -> {
						if (bytes.getAndAdd(row.getLong("bytes")) < MAX_BYTES) {
							entries.add(new Entry(row.getString("id"), row.getString("topic"), keyOf(row),
									row.getLong("seq"), row.getLong("send_at"), row.getLong("bytes")));
						}
					}, own.arguments().toArray());
		return entries;
	}

	private static boolean isFull(List<Entry> entries) {
		return entries.size() >= MAX_ROWS || entries.stream().mapToLong(Entry::bytes).sum() >= MAX_BYTES;
	}

	private static String notIn(int count) {
		return " NOT IN (?" + ", ?".repeat(count - 1) + ")";
	}

	List<OutboxRow> readOrdered(Found found) {
		return read(found.ordered(), " ORDER BY seq");
	}

	/**
	 * Reads and locks the timed rows. A row that is locked already is being cancelled or
	 * replaced, and is skipped. If the result was full, later rows are read instead.
	 */
	List<OutboxRow> lockTimed(Found found) {
		String isStillDue = " AND send_at + 0 <= " + this.session.dialect().now() + " ORDER BY send_at + 0, seq"
				+ SKIP_LOCKED;
		List<OutboxRow> rows = read(found.timed(), isStillDue);
		return (rows.size() == found.timed().size() || !isFull(found.timed())) ? rows : read(
				withHealthyTopics(timed(found.lower(new ScanStart.Position(0, this.now))), SKIP_LOCKED), isStillDue);
	}

	private List<OutboxRow> read(List<Entry> entries, String sqlSuffix) {
		Dialect dialect = this.session.dialect();
		return entries.isEmpty() ? List.of() : this.session.jdbc()
			.query("SELECT id, name, topic, record_key, headers, payload, send_at, held_key, attempts, bytes FROM "
					+ this.table.name() + " WHERE id" + dialect.inClause(entries.size()) + sqlSuffix,
					(row, number) -> rowOf(row),
					dialect.arguments(entries.stream().map(Entry::id).toArray(String[]::new)));
	}

	/**
	 * Reads a row. An ordered row whose send is being retried has a time in {@code
	 * send_at}, but its {@code held_key} shows that it must still keep the order of its
	 * key.
	 */
	private OutboxRow rowOf(ResultSet row) throws SQLException {
		byte[] key = row.getBytes("record_key");
		String topic = row.getString("topic");
		boolean isOrdered = row.getLong("send_at") == 0 || row.getLong("held_key") != 0;
		Long orderKey = (key != null && isOrdered) ? ByteBuffer
			.wrap(this.table.digest(topic, OutboxRow.asText(key).orElseGet(() -> HexFormat.of().formatHex(key))))
			.getLong() : null;
		return new OutboxRow(row.getString("id"), row.getString("name") != null, topic, key, row.getBytes("headers"),
				row.getBytes("payload"), orderKey, row.getInt("attempts"), Math.max(1, row.getLong("bytes")));
	}

	private static @Nullable ByteBuffer keyOf(ResultSet row) throws SQLException {
		byte[] key = row.getBytes("record_key");
		return (key != null) ? ByteBuffer.wrap(key) : null;
	}

	/**
	 * The chosen rows.
	 *
	 * @param ordered rows that are sent at once, in the order of their key
	 * @param timed scheduled, named and retried rows
	 */
	record Found(List<Entry> ordered, List<Entry> timed) {

		boolean isEmpty() {
			return this.ordered.isEmpty() && this.timed.isEmpty();
		}

		/** Whether more rows may be due than fit into a round. */
		boolean isBacklog() {
			return isFull(this.ordered) || isFull(this.timed);
		}

		/** Moves a position back, so that none of these rows is before it. */
		ScanStart.Position lower(ScanStart.Position position) {
			return combine(position, Math::min);
		}

		/** Moves a position forward to the last of these rows. */
		ScanStart.Position raise(ScanStart.Position position) {
			return combine(position, Math::max);
		}

		private ScanStart.Position combine(ScanStart.Position position, LongBinaryOperator choice) {
			return new ScanStart.Position(this.ordered.stream().mapToLong(Entry::seq).reduce(position.seq(), choice),
					this.timed.stream().mapToLong(Entry::sendAt).reduce(position.sendAt(), choice));
		}

	}

	/** A row without its payload. */
	private record Entry(String id, String topic, @Nullable ByteBuffer key, long seq, long sendAt, long bytes) {
	}

	private record Condition(String sql, List<?> arguments) {

		Condition and(String other, Collection<?> more) {
			return new Condition(this.sql + " AND (" + other + ")",
					Stream.<Object>concat(this.arguments.stream(), more.stream()).toList());
		}

	}

}
