package io.queuestarter.internal.spring.outbox;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.jdbc.TableCheck;
import io.queuestarter.internal.spring.jdbc.Tables;

/**
 * The table of the outbox, as its own connections have found and checked it.
 *
 * @param dialect the kind of database
 * @param table name of the table with its schema, so that a caller in a tenant's schema
 * writes where the relay reads
 * @param withoutSnapshot prefix for a caller's statement that must see the latest version
 * of a row. Otherwise MariaDB rolls the caller back if the relay has just taken that row.
 */
record OutboxSchema(Dialect dialect, String table, String withoutSnapshot) {

	private static final Logger LOGGER = LoggerFactory.getLogger(OutboxSchema.class);

	private static final String NAME = "kafka_queue_outbox";

	/**
	 * Finds the table.
	 * @param initializer runs a script of the class path, if the settings allow that
	 * @throws QueueConfigurationException if the table is missing or not fit for use
	 */
	static OutboxSchema find(DataSource database, Consumer<String> initializer) {
		OutboxSchema schema = read(database).orElseGet(() -> create(database, initializer));
		schema.check(database).require(new DataSourceTransactionManager(database), "held_key");
		return schema;
	}

	/** Another instance may be creating it, too. */
	private static OutboxSchema create(DataSource database, Consumer<String> initializer) {
		Dialect dialect = OutboxSession.once(database, OutboxSession::dialect);
		try {
			initializer.accept(dialect.script());
		}
		catch (DataAccessException ex) {
			if (read(database).isEmpty()) {
				throw ex;
			}
			LOGGER.info("Using the existing table of the outbox, although its script failed: {}",
					ex.getMostSpecificCause().toString());
		}
		return read(database).orElseThrow(() -> missing(dialect));
	}

	private static Optional<OutboxSchema> read(DataSource database) {
		return OutboxSession.once(database, (session) -> Tables.qualifiedName(session.jdbc(), NAME)
			.map((table) -> new OutboxSchema(session.dialect(), table,
					hasSnapshotIsolation(session) ? "SET STATEMENT innodb_snapshot_isolation = OFF FOR " : "")));
	}

	private static boolean hasSnapshotIsolation(OutboxSession session) {
		return session.dialect() == Dialect.MARIADB
				&& !session.jdbc().queryForList("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'").isEmpty();
	}

	/** The test row belongs to no service, and is never due. */
	TableCheck check(DataSource database) {
		return new TableCheck(database, this.table, "(id, service) VALUES (?, '')");
	}

	/**
	 * The statement that creates a row without a record unless it exists, and locks it.
	 * Its parameters are id and service.
	 */
	String reserve() {
		return this.withoutSnapshot + this.dialect.upsert(this.table, List.of("id", "service"), "VALUES (?, ?)");
	}

	static QueueConfigurationException missing(Dialect dialect) {
		return new QueueConfigurationException(
				"The outbox needs the table '" + NAME
						+ "' in the default schema, where it does not exist or may not be used.",
				"Create it with a migration that contains " + dialect.script()
						+ " of queue-starter-autoconfigure, or set kafka-queue.outbox.initialize-schema to always. "
						+ "Grant SELECT, INSERT, UPDATE and DELETE on it.");
	}

}
