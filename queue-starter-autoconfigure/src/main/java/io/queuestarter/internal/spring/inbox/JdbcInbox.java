package io.queuestarter.internal.spring.inbox;

import java.sql.Connection;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

import javax.sql.DataSource;

import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;

import io.queuestarter.QueueInbox;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.transaction.HiddenRollback;
import io.queuestarter.internal.spring.jdbc.SharedConnection;

/**
 * Remembers processed records in the table {@code kafka_queue_inbox}.
 * <em>Thread-safe.</em>
 */
public final class JdbcInbox implements QueueInbox {

	private static final String INSERT = "INSERT INTO kafka_queue_inbox (id) VALUES (?)";

	private static final int MOST_REMOVED = 1_000;

	private static final int MOST_SECONDS = 5;

	private final JdbcTemplate jdbc;

	private final JdbcTemplate old;

	private final SharedConnection connection;

	/**
	 * Creates an inbox.
	 * @param dataSource the database
	 */
	public JdbcInbox(DataSource dataSource) {
		this.jdbc = new JdbcTemplate(dataSource);
		// An earlier attempt that is stuck may hold the row.
		this.jdbc.setQueryTimeout(MOST_SECONDS);
		this.old = new JdbcTemplate(dataSource);
		this.old.setMaxRows(MOST_REMOVED);
		this.connection = new SharedConnection(dataSource);
	}

	/**
	 * Throws unless an id would roll back with the handler's work. Otherwise, the retry
	 * of a failed record would be skipped as a duplicate.
	 */
	void requireTransactionOf(PlatformTransactionManager manager) {
		if (!this.connection.isSharedBy(manager)) {
			// The queue takes this exception for an outage, so it blames no record.
			throw new CannotCreateTransactionException(
					"The handler has not run, because the inbox would not commit and roll back with its work. "
							+ SharedConnection.FIX);
		}
	}

	@Override
	public Set<String> add(Set<String> ids) {
		if (ids.size() == 1) {
			return addOne(ids);
		}
		Set<String> unknown = new HashSet<>(ids);
		unknown.removeAll(this.jdbc.queryForList("SELECT id FROM kafka_queue_inbox WHERE id IN ("
				+ String.join(",", Collections.nCopies(ids.size(), "?")) + ")", String.class, ids.toArray()));
		this.jdbc.batchUpdate(INSERT, rows(unknown));
		return unknown;
	}

	/** Most records are unknown, so ask no question first. */
	private Set<String> addOne(Set<String> ids) {
		try {
			this.jdbc.update(INSERT, ids.toArray());
			return ids;
		}
		catch (DuplicateKeyException ex) {
			return Set.of();
		}
	}

	/**
	 * Throws if the transaction that added a record is lost. After a deadlock, MariaDB
	 * rolls it back and runs further statements in a new one.
	 */
	void requireAdded(String id) {
		// A query would cause conflicts between PostgreSQL's serializable transactions.
		boolean isChecked = Boolean.TRUE.equals(this.jdbc.execute((ConnectionCallback<Boolean>) HiddenRollback::check));
		if (!isChecked && this.jdbc.queryForList("SELECT id FROM kafka_queue_inbox WHERE id = ?", id).isEmpty()) {
			throw HiddenRollback.failure();
		}
	}

	/**
	 * Isolation of this thread's transaction.
	 */
	int isolation() {
		return Objects.requireNonNull(this.jdbc.execute(Connection::getTransactionIsolation));
	}

	@Override
	@Deprecated
	public void remove(Collection<String> ids) {
		this.jdbc.batchUpdate("DELETE FROM kafka_queue_inbox WHERE id = ?", rows(ids));
	}

	@Override
	public int removeBefore(Instant time) {
		// The database has written the times, with its own clock and time zone.
		Timestamp now = this.jdbc.queryForObject(
				"SELECT CURRENT_TIMESTAMP, COUNT(*) FROM kafka_queue_inbox WHERE 1 = 0",
				(row, number) -> row.getTimestamp(1));
		Timestamp limit = Timestamp
			.from(Objects.requireNonNull(now).toInstant().minus(Duration.between(time, TimeSource.SYSTEM.now())));
		// MySQL would lock all rows that the DELETE reads, and so block handlers.
		List<Object[]> rows = this.old
			.queryForList("SELECT id FROM kafka_queue_inbox WHERE processed_at < ?", String.class, limit)
			.stream()
			.map(Objects::requireNonNull)
			.sorted()
			.map((id) -> new Object[] { id, limit })
			.toList();
		// Another instance may have removed an id and added it again.
		this.jdbc.batchUpdate("DELETE FROM kafka_queue_inbox WHERE id = ? AND processed_at < ?", rows);
		return rows.size();
	}

	/** In order, so that two transactions cannot wait for each other. */
	private static List<Object[]> rows(Collection<String> ids) {
		List<Object[]> rows = new ArrayList<>(ids.size());
		ids.stream().sorted().forEach((id) -> rows.add(new Object[] { id }));
		return rows;
	}

}
