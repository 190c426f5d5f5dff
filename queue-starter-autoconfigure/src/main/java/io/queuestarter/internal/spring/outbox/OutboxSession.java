package io.queuestarter.internal.spring.outbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Function;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A connection of the application's pool, borrowed for the outbox's own transactions,
 * which run with {@code READ COMMITTED} and timeouts. Closing the session restores the
 * connection's settings. The thread must have no other transaction. <em>Not
 * thread-safe.</em>
 */
/*
 * If the network drops all packets, both ends must time out. This instance stops waiting
 * for the answer. The database ends the transaction, whose locks would block the other
 * instances.
 */
final class OutboxSession implements AutoCloseable {

	/** Time for a statement that may read many rows. */
	static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxSession.class);

	private static final String READ_COMMITTED = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED";

	/**
	 * Begins a transaction on PostgreSQL. The settings end with the transaction, because
	 * PgBouncer then gives the session to another client. Index scans are forced, because
	 * the table grows faster than its statistics change, so a plan for an empty table
	 * could run on a million rows. {@code tcp_user_timeout} applies while the server
	 * sends a result, and exists on Linux since PostgreSQL 12.
	 */
	private static final String POSTGRESQL_BEGIN = READ_COMMITTED + """
			; SELECT set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
			set_config('jit', 'off', true), set_config('statement_timeout', ?, true),
			set_config('idle_in_transaction_session_timeout', '#s', true),
			CASE WHEN version() LIKE '%linux%' AND current_setting('tcp_user_timeout', true) IS NOT NULL
			THEN set_config('tcp_user_timeout', '#s', true) END""".replace("#",
			Long.toString(OutboxLease.DURATION.toSeconds()));

	/**
	 * MySQL has no timeout for an idle transaction, but these timeouts end its
	 * connection.
	 */
	private static final String MYSQL_TIMEOUTS = "SET SESSION wait_timeout = ?, net_read_timeout = ?, net_write_timeout = ?";

	private final Connection connection;

	private final JdbcTemplate jdbc;

	private final Duration timeout;

	/** Each undoes one change of the connection; the latest is first. */
	private final Deque<Step> resets = new ArrayDeque<>();

	private @Nullable Dialect dialect;

	private OutboxSession(Connection connection, Duration timeout) {
		this.connection = connection;
		this.timeout = timeout;
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
	}

	/**
	 * Waits for a connection of the pool.
	 * @param timeout longest wait for each answer of the database
	 */
	static OutboxSession open(DataSource database, Duration timeout) {
		OutboxSession session = new OutboxSession(connect(database), timeout);
		// A lazy routing DataSource chooses its target now. Pretend to have a
		// transaction, so that it does not choose a replica.
		TransactionSynchronizationManager.setActualTransactionActive(true);
		try {
			session.run(session::configure);
			return session;
		}
		catch (RuntimeException ex) {
			session.close();
			throw ex;
		}
		finally {
			TransactionSynchronizationManager.setActualTransactionActive(false);
		}
	}

	/**
	 * Also translates runtime exceptions, which wrappers of a data source throw, for
	 * example if the thread has no tenant.
	 */
	private static Connection connect(DataSource database) {
		try {
			return database.getConnection();
		}
		catch (SQLException | RuntimeException ex) {
			throw new DataAccessResourceFailureException("The outbox got no connection", ex);
		}
	}

	private void configure() throws SQLException {
		limitNetworkWait();
		this.dialect = Dialect.of(this.connection.getMetaData());
		if (this.connection.getAutoCommit()) {
			this.connection.setAutoCommit(false);
			this.resets.push(() -> this.connection.setAutoCommit(true));
		}
		else {
			// A wrapper may have run a statement, after which the isolation is fixed.
			this.connection.commit();
		}
		if (this.dialect == Dialect.H2) {
			int usualIsolation = this.connection.getTransactionIsolation();
			this.connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
			this.resets.push(() -> this.connection.setTransactionIsolation(usualIsolation));
		}
		else if (this.dialect != Dialect.POSTGRESQL) {
			Object[] usual = this.jdbc
				.query("SELECT @@wait_timeout, @@net_read_timeout, @@net_write_timeout",
						(row, number) -> new Object[] { row.getLong(1), row.getLong(2), row.getLong(3) })
				.get(0);
			long seconds = OutboxLease.DURATION.toSeconds();
			this.jdbc.update(MYSQL_TIMEOUTS, seconds, seconds, seconds);
			this.resets.push(() -> this.jdbc.update(MYSQL_TIMEOUTS, usual));
		}
	}

	/**
	 * Limits the wait for the database's answer, if the driver supports it. A query
	 * timeout cannot do that, because it asks the database to end the statement.
	 */
	private void limitNetworkWait() throws SQLException {
		try {
			int usualMillis = this.connection.getNetworkTimeout();
			this.connection.setNetworkTimeout(Runnable::run, (int) this.timeout.toMillis());
			this.resets.push(() -> this.connection.setNetworkTimeout(Runnable::run, usualMillis));
		}
		catch (SQLFeatureNotSupportedException ex) {
			LOGGER.debug("The connection has no network timeout", ex);
		}
	}

	Dialect dialect() {
		return Objects.requireNonNull(this.dialect);
	}

	JdbcTemplate jdbc() {
		return this.jdbc;
	}

	/** The database's time, in milliseconds since 1970. */
	long now() {
		return queryNumber("SELECT " + dialect().now());
	}

	/** The result of a query for one number; 0 for {@code NULL}. */
	long queryNumber(String sql, Object... arguments) {
		return Objects.requireNonNullElse(this.jdbc.queryForObject(sql, Long.class, arguments), 0L);
	}

	/**
	 * Runs the work and commits. After a failure, the caller must close the session,
	 * which rolls back.
	 */
	<T> T inTransaction(Function<OutboxSession, T> work) {
		this.resets.push(this.connection::rollback);
		begin();
		T result = work.apply(this);
		run(this.connection::commit);
		this.resets.pop();
		return result;
	}

	private void begin() {
		if (dialect() == Dialect.POSTGRESQL) {
			this.jdbc.execute(POSTGRESQL_BEGIN, (PreparedStatement statement) -> {
				statement.setString(1, Long.toString(this.timeout.toMillis()));
				return statement.execute();
			});
		}
		else if (dialect() != Dialect.H2) {
			// The isolation applies only to the next transaction, so start that
			// explicitly.
			this.jdbc.execute(READ_COMMITTED);
			this.jdbc.execute("START TRANSACTION");
		}
	}

	/** Runs a step, and translates its {@code SQLException} to Spring's exceptions. */
	private void run(Step step) {
		this.jdbc.execute((Connection unused) -> {
			step.run();
			return true;
		});
	}

	@Override
	public void close() {
		try (Connection borrowed = this.connection) {
			try {
				while (!this.resets.isEmpty()) {
					this.resets.pop().run();
				}
			}
			catch (SQLException | DataAccessException ex) {
				LOGGER.debug("The outbox discards a connection that it could not reset", ex);
				borrowed.abort(Runnable::run);
			}
		}
		catch (SQLException ex) {
			LOGGER.debug("A connection of the outbox was broken when it was closed", ex);
		}
	}

	@FunctionalInterface
	private interface Step {

		void run() throws SQLException;

	}

}
