package io.queuestarter.internal.spring.inbox;

import java.sql.PreparedStatement;
import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.PreparedStatementCallback;

/**
 * The statements on ids that work in every database. Ids are written in sorted order, so
 * that two transactions cannot deadlock. <em>Thread-safe.</em>
 *
 * @param table name of an inbox table
 */
record IdRows(JdbcTemplate jdbc, String table) {

	/** The longest wait for an id, which an earlier attempt that is stuck may hold. */
	static final int TIMEOUT_SECONDS = 5;

	/** Inserts ids, and throws a {@code DuplicateKeyException} if one exists. */
	void insert(Set<String> ids) {
		update("INSERT INTO " + this.table + " (id) VALUES (?)", ids);
	}

	/**
	 * Deletes ids, and returns whether all existed. Each has its own statement, because
	 * for a list, MySQL may read and lock the whole table.
	 */
	boolean delete(Set<String> ids) {
		return update("DELETE FROM " + this.table + " WHERE id = ?", ids);
	}

	/**
	 * Returns those of the ids that exist. Never call it before the handler in its
	 * transaction: on MySQL and MariaDB, the first query decides which commits all later
	 * queries see.
	 */
	Set<String> find(Set<String> ids) {
		return new TreeSet<>(this.jdbc.query(
				"SELECT id FROM " + this.table + " WHERE id IN ("
						+ String.join(",", Collections.nCopies(ids.size(), "?")) + ")",
				(row, number) -> row.getString(1).strip(), ids.toArray()));
	}

	private boolean update(String sql, Set<String> ids) {
		return execute(sql, (statement) -> {
			if (ids.size() == 1) {
				statement.setString(1, ids.iterator().next());
				return statement.executeUpdate() > 0;
			}
			for (String id : new TreeSet<>(ids)) {
				statement.setString(1, id);
				statement.addBatch();
			}
			return IntStream.of(statement.executeBatch()).noneMatch((count) -> count == 0);
		});
	}

	/** Runs a statement with the timeout. */
	<T> T execute(String sql, PreparedStatementCallback<T> work) {
		return Objects.requireNonNull(this.jdbc.execute(sql, (PreparedStatement statement) -> {
			int previousTimeout = statement.getQueryTimeout();
			statement.setQueryTimeout(TIMEOUT_SECONDS);
			try {
				return work.doInPreparedStatement(statement);
			}
			finally {
				// H2 would keep the timeout for the application's statements.
				if (!statement.isClosed()) {
					statement.setQueryTimeout(previousTimeout);
				}
			}
		}));
	}

}
