package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Digests;

/**
 * The rows of one service in the table {@code kafka_queue_outbox}, and the way to them.
 * <em>Thread-safe.</em>
 */
public final class OutboxTable {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxTable.class);

	private static final int TIMEOUT_SECONDS = 30;

	/**
	 * The size of the table changes faster than its statistics, so a plan for an empty
	 * table could meet a million rows. And a frozen instance must not keep its locks.
	 */
	private static final String POSTGRESQL_SETTINGS = "SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL jit = off; "
			+ "SET LOCAL idle_in_transaction_session_timeout = '" + OutboxLease.LIFE.toSeconds() + "s'";

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	private final String service;

	private final boolean isRouted;

	/** Volatile; whether the service had never sent a row when this instance started. */
	private volatile boolean isNewService;

	/** Volatile; null until the database has answered. */
	private volatile @Nullable Dialect dialect;

	public OutboxTable(DataSource database, String service) {
		this.jdbc = new JdbcTemplate(database);
		this.service = service;
		this.isRouted = isRouted(database);
		this.transactions = new TransactionTemplate(new DataSourceTransactionManager(database));
		this.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		this.transactions.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
		this.transactions.setTimeout(TIMEOUT_SECONDS);
	}

	private static boolean isRouted(@Nullable DataSource database) {
		return database instanceof AbstractRoutingDataSource
				|| (database instanceof DelegatingDataSource wrapper && isRouted(wrapper.getTargetDataSource()));
	}

	/**
	 * The relay reads only the default target of a routing data source, which has a row
	 * to say so.
	 */
	void requireOwnDatabase() {
		if (this.isRouted && !has(idOf("default target"))) {
			throw new IllegalTransactionStateException(
					"QueueOutbox has done nothing, because this transaction is routed to a database whose rows it would never send. Use it only on the default target of the DataSource");
		}
	}

	boolean has(String id) {
		return number("SELECT COUNT(*) FROM kafka_queue_outbox WHERE id = ?", id) > 0;
	}

	boolean isNewService() {
		return this.isNewService;
	}

	JdbcTemplate jdbc() {
		return this.jdbc;
	}

	String service() {
		return this.service;
	}

	Dialect dialect() {
		Dialect known = this.dialect;
		if (known == null) {
			known = Dialect.of(String.valueOf(
					this.jdbc.execute((Connection connection) -> connection.getMetaData().getDatabaseProductName())));
			this.dialect = known;
		}
		return known;
	}

	/** The database's time, in milliseconds since 1970. */
	long now() {
		return number("SELECT " + dialect().now);
	}

	/** The result of a query for one number; 0 for {@code NULL}. */
	long number(String sql, Object... arguments) {
		return Objects.requireNonNullElse(this.jdbc.queryForObject(sql, Long.class, arguments), 0L);
	}

	/** Runs a short transaction of the outbox itself. */
	<T> T inTransaction(Supplier<T> work) {
		return Objects.requireNonNull(this.transactions.execute((status) -> {
			if (dialect() == Dialect.POSTGRESQL) {
				this.jdbc.execute(POSTGRESQL_SETTINGS);
			}
			return work.get();
		}));
	}

	/**
	 * The id of a row that all instances of the service must find. Unlike a name, it does
	 * not depend on a collation.
	 */
	String idOf(String... parts) {
		return "n" + HexFormat.of().formatHex(digest(parts), 0, 17);
	}

	byte[] digest(String... parts) {
		String text = this.service
				+ Stream.of(parts).map((part) -> "/" + part.length() + "/" + part).collect(Collectors.joining());
		return Digests.sha256().digest(text.getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * The id of any other row. It starts with the time, so that new rows are neighbours
	 * in the index.
	 */
	static String newId() {
		return HexFormat.of().toHexDigits(TimeSource.SYSTEM.now().toEpochMilli(), 12)
				+ UUID.randomUUID().toString().replace("-", "").substring(8);
	}

	/** Creates a row without a record unless it exists, and locks it. */
	void reserve(String id) {
		this.jdbc.update(dialect().upsert(List.of("id", "service"), "VALUES (?, ?)"), id, this.service);
	}

	/**
	 * Checks the table at startup.
	 * @param initializer runs a script of the class path, if the settings allow that
	 * @param mustCreate whether nobody else would create the table, so that startup needs
	 * the database
	 * @return whether the database was available
	 */
	public boolean prepare(Consumer<String> initializer, boolean mustCreate) {
		try {
			dialect();
		}
		catch (DataAccessException ex) {
			if (mustCreate || this.isRouted) {
				throw ex;
			}
			LOGGER.warn("The database is not available, so the table of the outbox is not checked: {}", ex.toString());
			return false;
		}
		if (!exists()) {
			create(initializer);
		}
		if (!exists()) {
			throw missing();
		}
		this.isNewService = inTransaction(() -> {
			if (this.isRouted) {
				reserve(idOf("default target"));
			}
			return !has(idOf("lease"));
		});
		LOGGER.info("The outbox sends the rows of service '{}' in table kafka_queue_outbox", this.service);
		return true;
	}

	/** Another instance may be creating it, too. */
	private void create(Consumer<String> initializer) {
		try {
			initializer.accept(dialect().script());
		}
		catch (DataAccessException ex) {
			if (!exists()) {
				throw ex;
			}
			LOGGER.info("Using the existing table of the outbox, although its script failed: {}",
					ex.getMostSpecificCause().toString());
		}
	}

	private boolean exists() {
		try {
			this.jdbc.queryForList("SELECT held_key FROM kafka_queue_outbox WHERE 1 = 0");
			return true;
		}
		catch (BadSqlGrammarException ex) {
			return false;
		}
	}

	QueueConfigurationException missing() {
		return new QueueConfigurationException(
				"The outbox needs the table 'kafka_queue_outbox', which does not exist or may not be used.",
				"Create it with a migration that contains " + dialect().script()
						+ " of queue-starter-autoconfigure, or set kafka-queue.outbox.initialize-schema to always. "
						+ "Grant SELECT, INSERT, UPDATE and DELETE on it.");
	}

	/** For tests: brings the time of all scheduled rows forward. */
	public void advance(Duration time) {
		inTransaction(() -> this.jdbc.update(
				"UPDATE kafka_queue_outbox SET send_at = GREATEST(send_at - ?, #), due_at = GREATEST(due_at - ?, #) WHERE service = ? AND send_at > #"
					.replace("#", dialect().now),
				time.toMillis(), time.toMillis(), this.service));
	}

}
