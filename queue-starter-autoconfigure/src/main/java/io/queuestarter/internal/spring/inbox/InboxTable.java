package io.queuestarter.internal.spring.inbox;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.PermissionDeniedDataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.jdbc.TableCheck;
import io.queuestarter.internal.spring.jdbc.Tables;

/**
 * Creates and checks the table {@code kafka_queue_inbox}, and knows which kind of
 * {@link Reservation} it allows. <em>Thread-safe.</em>
 */
public final class InboxTable {

	private static final Logger LOGGER = LoggerFactory.getLogger(InboxTable.class);

	static final String NAME = "kafka_queue_inbox";

	private static final Set<String> TESTED_DATABASES = Set.of("postgresql", "mariadb", "mysql", "h2");

	private static final String SCRIPTS = "io/queuestarter/inbox/schema";

	private final DataSource database;

	private final JdbcTemplate jdbc;

	/** Volatile; null until the table is checked. */
	private volatile @Nullable String qualifiedName;

	/** Volatile; whether a {@link PostgresReservation} works. */
	private volatile boolean isPostgres;

	public InboxTable(DataSource database) {
		this.database = database;
		this.jdbc = new JdbcTemplate(database);
	}

	/**
	 * Runs the database's script if table or index is missing, and checks the result.
	 * @param initializer runs a script of the class path, if the settings allow that
	 * @return whether the database was available
	 * @throws QueueConfigurationException if there is no table
	 */
	public boolean prepare(Consumer<String> initializer) {
		String product;
		try {
			product = withConnection(
					(connection) -> connection.getMetaData().getDatabaseProductName().toLowerCase(Locale.ROOT));
		}
		catch (DataAccessException ex) {
			// If the settings ask for the table to be created, this fails startup,
			// because nobody else would create it.
			initializer.accept(SCRIPTS + ".sql");
			LOGGER.warn("The database is not available; queues with an inbox will retry: {}",
					ex.getMostSpecificCause().toString());
			return false;
		}
		// Even with IF NOT EXISTS, a script would wait for the handlers of other
		// instances.
		if (!exists() || !withConnection(InboxTable::hasIndex)) {
			create(product, initializer);
		}
		return true;
	}

	/**
	 * Finds and checks the table, unless that has succeeded before.
	 * @param manager the manager of the handlers' transactions
	 * @throws QueueConfigurationException if the table is missing or not fit for use
	 */
	void requireUsable(PlatformTransactionManager manager) {
		if (this.qualifiedName != null) {
			return;
		}
		String name = Tables.qualifiedName(this.jdbc, NAME)
			.orElseThrow(() -> new QueueConfigurationException(
					"An inbox needs the table '" + NAME + "', which does not exist or may not be read.",
					"Create it with a migration."));
		// A pool for JTA may forbid other transactions.
		PlatformTransactionManager used = (manager instanceof JtaTransactionManager) ? manager
				: new DataSourceTransactionManager(this.database);
		check(name).require(used);
		checkReservations(name, used);
		this.qualifiedName = name;
	}

	/**
	 * Tries a reservation, because a view or a server that only imitates PostgreSQL has
	 * no row addresses.
	 */
	private void checkReservations(String name, PlatformTransactionManager manager) {
		Set<String> ids = Set.of(UUID.randomUUID().toString(), UUID.randomUUID().toString());
		this.isPostgres = withConnection(
				(connection) -> connection.getMetaData().getDatabaseProductName().equals("PostgreSQL"))
				&& TableCheck.isPossible(manager, () -> {
					PostgresReservation.of(new IdRows(this.jdbc, name), ids).store(ids);
					return true;
				});
	}

	Reservation reserve(IdRows rows, Set<String> ids) {
		return this.isPostgres ? PostgresReservation.of(rows, ids) : new StandardReservation(this, rows, ids);
	}

	/** Treats a {@code DELETE} that a policy has ignored like one that was denied. */
	static void requireDeleted(boolean isDeleted) {
		if (!isDeleted) {
			throw new PermissionDeniedDataAccessException("The inbox's table keeps deleted rows",
					new SQLException("No row was deleted", "42501"));
		}
	}

	/**
	 * Finds the table that passes a test. It also tries the table of the default schema,
	 * because the handler may have changed the connection's schema.
	 */
	Optional<IdRows> ownOrDefault(IdRows own, Predicate<IdRows> test) {
		try {
			if (test.test(own)) {
				return Optional.of(own);
			}
		}
		catch (BadSqlGrammarException ex) {
			LOGGER.debug("The schema that the handler has chosen has no inbox table", ex);
		}
		return Optional.of(new IdRows(this.jdbc, qualifiedName())).filter(test);
	}

	/** The name with its schema, once the table is checked. */
	String qualifiedName() {
		return Objects.requireNonNullElse(this.qualifiedName, NAME);
	}

	TableCheck check() {
		return check(qualifiedName());
	}

	private TableCheck check(String name) {
		return new TableCheck(this.database, name, "(id) VALUES (?)");
	}

	private void create(String product, Consumer<String> initializer) {
		String script = SCRIPTS + (TESTED_DATABASES.contains(product) ? "-" + product : "") + ".sql";
		try {
			initializer.accept(script);
		}
		catch (DataAccessException ex) {
			if (!exists()) {
				throw ex;
			}
			LOGGER.info("Using the existing table '{}', although {} failed: {}", NAME, script,
					ex.getMostSpecificCause().toString());
		}
		if (!exists()) {
			throw new QueueConfigurationException(
					"An inbox needs the table '" + NAME + "', which does not exist or may not be read.",
					TESTED_DATABASES.contains(product) ? "Create it with a migration that contains " + script
							+ " of queue-starter-autoconfigure, or set kafka-queue.inbox.initialize-schema to always. Grant SELECT, INSERT and DELETE on it."
							: "There is no tested script for " + product
									+ ". Create the table with the primary key 'id' of type CHAR(36), "
									+ "and an indexed column 'processed_at' whose default is the current date and time.");
		}
		if (!withConnection(InboxTable::hasIndex)) {
			LOGGER.warn(
					"Removing old ids reads the whole table '{}', because an index is missing. Add it: "
							+ "CREATE INDEX {}kafka_queue_inbox_processed_at ON kafka_queue_inbox (processed_at)",
					NAME, product.equals("postgresql") ? "CONCURRENTLY " : "");
		}
	}

	private boolean exists() {
		return Tables.isReadable(this.jdbc, NAME);
	}

	private static boolean hasIndex(Connection connection) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		String table = database.storesUpperCaseIdentifiers() ? NAME.toUpperCase(Locale.ROOT) : NAME;
		try (ResultSet columns = database.getIndexInfo(connection.getCatalog(), connection.getSchema(), table, false,
				true)) {
			while (columns.next()) {
				if ("processed_at".equalsIgnoreCase(columns.getString("COLUMN_NAME"))) {
					return true;
				}
			}
			return false;
		}
	}

	private <T> T withConnection(ConnectionCallback<T> callback) {
		return Objects.requireNonNull(this.jdbc.execute(callback));
	}

}
