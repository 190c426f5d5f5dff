package io.queuestarter.internal.spring.inbox;

import java.sql.Connection;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionException;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueInbox;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.spring.jdbc.SharedConnection;
import io.queuestarter.internal.spring.jdbc.TableCheck;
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
		return add(rows(), ids);
	}

	/**
	 * Adds ids to the table that a handler's transaction would use now. It always looks
	 * for that table, because no failed reservation may have shown yet that a tenant's
	 * schema lacks one.
	 */
	Set<String> addToOwnTable(Set<String> ids) {
		return add(new IdRows(this.jdbc, resolvedName()), ids);
	}

	private static Set<String> add(IdRows rows, Set<String> ids) {
		Set<String> unknown = new TreeSet<>(ids);
		if (ids.size() > 1) {
			unknown.removeAll(rows.find(ids));
			rows.insert(unknown);
			return unknown;
		}
		try {
			rows.insert(ids);
			return ids;
		}
		catch (DuplicateKeyException ex) {
			return Set.of();
		}
	}

	/**
	 * Reserves ids.
	 * @param reservations gets the reservation
	 * @return false if the caller must try again in a new transaction
	 * @throws DuplicateKeyException if an id is not new
	 */
	boolean tryReserve(Set<String> ids, Consumer<Reservation> reservations) {
		boolean wasResolving = this.resolvesTableName;
		IdRows rows = rows();
		try {
			reservations.accept(this.table.reserve(rows, ids));
			return true;
		}
		catch (DataAccessException ex) {
			if (!TableCheck.isUnusable(ex)) {
				throw ex;
			}
			if (wasResolving) {
				// A missing table or grant is no fault of the record.
				throw new CannotCreateTransactionException(
						"The handler has not run, because the inbox cannot use its table. Run GRANT SELECT, INSERT, DELETE ON "
								+ rows.table()
								+ " TO <role>, and check that the table exists, and that no policy, rule or trigger keeps its rows",
						ex);
			}
			LOGGER.debug("From now on, each transaction of the inbox looks for its table", ex);
			this.resolvesTableName = true;
			return false;
		}
	}

	/** Returns those of the ids that are stored. */
	Set<String> find(Set<String> ids) {
		return rows().find(ids);
	}

	private IdRows rows() {
		return new IdRows(this.jdbc, this.resolvesTableName ? resolvedName() : InboxTable.NAME);
	}

	private String resolvedName() {
		return Tables.qualifiedName(this.jdbc, InboxTable.NAME).orElseGet(this.table::qualifiedName);
	}

	/**
	 * Isolation of this thread's transaction.
	 */
	int isolation() {
		return Objects.requireNonNull(this.jdbc.execute(Connection::getTransactionIsolation));
	}

	/**
	 * Tells the other users of the table how long this application needs its ids, and
	 * returns what they need.
	 */
	List<IdLifetime> exchange(List<IdLifetime> own) {
		return new KeepRows(this.jdbc, this.table.qualifiedName()).exchange(own, databaseTime());
	}

	/** The database has written the times, with its own clock and time zone. */
	private Instant databaseTime() {
		return Objects.requireNonNull(this.jdbc.queryForObject(
				"SELECT CURRENT_TIMESTAMP, COUNT(*) FROM " + this.table.qualifiedName() + " WHERE 1 = 0",
				(row, number) -> row.getTimestamp(1)))
			.toInstant();
	}

	@Override
	public int removeBefore(Instant time) {
		// A pool may hand out a connection that still has the schema of a tenant.
		String name = this.table.qualifiedName();
		Timestamp limit = Timestamp.from(databaseTime().minus(Duration.between(time, TimeSource.SYSTEM.now())));
		// Select first and delete by id, because MySQL would lock all rows that a DELETE
		// reads, and so block handlers.
		List<Object[]> rows = this.removalJdbc
			.queryForList("SELECT id FROM " + name + " WHERE processed_at < ? AND NOT (" + KeepRows.CONDITION + ")",
					String.class, limit)
			.stream()
			.map(Objects::requireNonNull)
			.sorted()
			.map((id) -> new Object[] { id, limit })
			.toList();
		// Another instance may have removed an id and added it again.
		this.jdbc.batchUpdate("DELETE FROM " + name + " WHERE id = ? AND processed_at < ?", rows);
		return rows.size();
	}

}
