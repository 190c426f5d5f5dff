package io.queuestarter.internal.spring.inbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.PreparedStatementCallback;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionException;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueInbox;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.transaction.HiddenRollback;
import io.queuestarter.internal.spring.jdbc.SharedConnection;
import io.queuestarter.internal.spring.jdbc.Tables;

/**
 * Stores the ids of processed records in the table {@code kafka_queue_inbox}, within the
 * handler's transaction. The primary key detects duplicates. <em>Thread-safe.</em>
 */
/*
 * A transaction uses the table that its connection sees, because each tenant of the
 * application may have its own schema. If the connection sees no such table, the
 * transaction uses the table of the default schema.
 */
public final class JdbcInbox implements QueueInbox {

	private static final Logger LOGGER = LoggerFactory.getLogger(JdbcInbox.class);

	private static final int REMOVAL_BATCH_SIZE = 1_000;

	private static final int INSERT_TIMEOUT_SECONDS = 5;

	private final JdbcTemplate jdbc;

	private final JdbcTemplate removalJdbc;

	private final SharedConnection connection;

	private final InboxTable table;

	/**
	 * Volatile; whether each transaction must first look up the table's schema. Set once
	 * a statement with the plain table name has failed.
	 */
	private volatile boolean resolvesTableName;

	public JdbcInbox(DataSource dataSource) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.table = new InboxTable(dataSource);
		this.removalJdbc = new JdbcTemplate(dataSource);
		this.removalJdbc.setMaxRows(REMOVAL_BATCH_SIZE);
		this.connection = new SharedConnection(dataSource, this.table::check);
	}

	/**
	 * Creates and checks the table at startup.
	 * @param initializer runs a script of the class path, if the settings allow that
	 * @param manager returns the manager of the handlers' transactions
	 */
	public void prepare(Consumer<String> initializer, Supplier<PlatformTransactionManager> manager) {
		if (!this.table.prepare(initializer)) {
			return;
		}
		try {
			this.table.requireUsable(manager.get());
		}
		catch (DataAccessException | TransactionException ex) {
			LOGGER.warn("The table of the inbox cannot be written now, so it is checked before the first record: {}",
					ex.toString());
		}
		this.connection.requireAtStartup("The inbox", List.of(manager.get()));
	}

	/** Makes the checks that startup could not make. Call it outside of a transaction. */
	void checkIfUnchecked(PlatformTransactionManager manager) {
		try {
			this.table.requireUsable(manager);
			this.connection.prepare(manager);
		}
		catch (QueueConfigurationException | DataAccessException ex) {
			throw new CannotCreateTransactionException("The handler has not run. " + ex.getMessage(), ex);
		}
	}

	/**
	 * Throws unless an id would roll back with the handler's work. Otherwise, the retry
	 * of a failed record would be skipped as a duplicate.
	 */
	void requireTransactionOf(PlatformTransactionManager manager) {
		if (!this.connection.join(manager)) {
			// The queue treats this exception as an outage, not as a failure of the
			// record.
			throw new CannotCreateTransactionException(
					"The handler has not run, because the inbox would not commit and roll back with its work. "
							+ SharedConnection.FIX);
		}
	}

	@Override
	public Set<String> add(Set<String> ids) {
		return (ids.size() == 1) ? addAllOrNone(ids) : addUnknown(ids);
	}

	/**
	 * Adds ids.
	 * @param areOfOneRecord whether the caller rolls back unless all are new
	 * @return the new ids, or nothing if the caller must try again in a new transaction
	 */
	Optional<Set<String>> tryAdd(Set<String> ids, boolean areOfOneRecord) {
		boolean wasResolving = this.resolvesTableName;
		try {
			return Optional.of(areOfOneRecord ? addAllOrNone(ids) : addUnknown(ids));
		}
		catch (BadSqlGrammarException ex) {
			if (wasResolving) {
				// A missing table or grant is no fault of the record.
				throw new CannotCreateTransactionException(
						"The handler has not run, because the inbox cannot use its table", ex);
			}
			LOGGER.debug("From now on, each transaction of the inbox looks for its table", ex);
			this.resolvesTableName = true;
			return Optional.empty();
		}
	}

	private String tableName() {
		return this.resolvesTableName ? findTable() : InboxTable.NAME;
	}

	private String findTable() {
		return Tables.qualifiedName(this.jdbc, InboxTable.NAME).orElseGet(this.table::qualifiedName);
	}

	/**
	 * Inserts the ids that are not in the table, and returns them. It queries first,
	 * because a duplicate key would fail the whole batch.
	 */
	private Set<String> addUnknown(Set<String> ids) {
		String name = tableName();
		Set<String> unknown = new TreeSet<>(ids);
		unknown.removeAll(this.jdbc.queryForList("SELECT id FROM " + name + " WHERE id IN ("
				+ String.join(",", Collections.nCopies(ids.size(), "?")) + ")", String.class, ids.toArray()));
		return insert(name, (statement) -> {
			for (String id : unknown) {
				statement.setString(1, id);
				statement.addBatch();
			}
			statement.executeBatch();
			return unknown;
		});
	}

	/**
	 * Inserts without a query first, because most records are new. Returns no ids after a
	 * duplicate key.
	 */
	private Set<String> addAllOrNone(Set<String> ids) {
		try {
			return insert(tableName(), (statement) -> {
				for (String id : new TreeSet<>(ids)) {
					statement.setString(1, id);
					statement.executeUpdate();
				}
				return ids;
			});
		}
		catch (DuplicateKeyException ex) {
			return Set.of();
		}
	}

	/**
	 * Runs the inserts with a timeout. Callers insert the ids in sorted order, so that
	 * two transactions cannot deadlock.
	 */
	private Set<String> insert(String name, PreparedStatementCallback<Set<String>> inserts) {
		return Objects.requireNonNull(
				this.jdbc.execute("INSERT INTO " + name + " (id) VALUES (?)", (PreparedStatement statement) -> {
					int previousTimeout = statement.getQueryTimeout();
					// An earlier attempt that is stuck may hold the row.
					statement.setQueryTimeout(INSERT_TIMEOUT_SECONDS);
					try {
						return inserts.doInPreparedStatement(statement);
					}
					finally {
						// H2 would keep the timeout for the application's statements.
						if (!statement.isClosed()) {
							statement.setQueryTimeout(previousTimeout);
						}
					}
				}));
	}

	/**
	 * Throws if the database has rolled back the transaction that added an id. For
	 * example, after a deadlock MariaDB rolls back and runs further statements in a new
	 * transaction.
	 */
	void requireAdded(String id) {
		// Ask PostgreSQL's driver if possible, because a query would cause conflicts
		// between serializable transactions.
		boolean isChecked = Boolean.TRUE.equals(this.jdbc.execute((ConnectionCallback<Boolean>) HiddenRollback::check));
		if (!isChecked && !contains(id)) {
			throw HiddenRollback.failure();
		}
	}

	/**
	 * Also searches the table of the default schema, because the handler may have changed
	 * the connection's schema since the id was added.
	 */
	private boolean contains(String id) {
		Predicate<String> isIn = (
				name) -> !this.jdbc.queryForList("SELECT id FROM " + name + " WHERE id = ?", id).isEmpty();
		try {
			return isIn.test(tableName()) || isIn.test(this.table.qualifiedName());
		}
		catch (BadSqlGrammarException ex) {
			this.resolvesTableName = true;
			return isIn.test(this.table.qualifiedName());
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
		// A pool may hand out a connection that still has the schema of a tenant.
		String name = this.table.qualifiedName();
		// The database has written the times, with its own clock and time zone.
		Timestamp now = this.jdbc.queryForObject("SELECT CURRENT_TIMESTAMP, COUNT(*) FROM " + name + " WHERE 1 = 0",
				(row, number) -> row.getTimestamp(1));
		Timestamp limit = Timestamp
			.from(Objects.requireNonNull(now).toInstant().minus(Duration.between(time, TimeSource.SYSTEM.now())));
		// Select first and delete by id, because MySQL would lock all rows that a DELETE
		// reads, and so block handlers.
		List<Object[]> rows = this.removalJdbc
			.queryForList("SELECT id FROM " + name + " WHERE processed_at < ?", String.class, limit)
			.stream()
			.map(Objects::requireNonNull)
			.sorted()
			.map((id) -> new Object[] { id, limit })
			.toList();
		// Another instance may have removed an id and added it again.
		this.jdbc.batchUpdate("DELETE FROM " + name + " WHERE id = ? AND processed_at < ?", rows);
		return rows.size();
	}

	/** Sorts the ids, so that two transactions cannot deadlock. */
	private static List<Object[]> rows(Collection<String> ids) {
		List<Object[]> rows = new ArrayList<>(ids.size());
		ids.stream().sorted().forEach((id) -> rows.add(new Object[] { id }));
		return rows;
	}

}
