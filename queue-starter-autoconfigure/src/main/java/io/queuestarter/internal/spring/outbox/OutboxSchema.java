package io.queuestarter.internal.spring.outbox;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

import javax.sql.DataSource;

import org.springframework.jdbc.support.JdbcTransactionManager;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.spring.jdbc.TableCheck;
import io.queuestarter.internal.spring.jdbc.Tables;

/**
 * What statements need to know about the outbox's table, once it has been found and
 * checked.
 *
 * @param dialect the kind of database
 * @param table name of the table with its schema, so that a caller in a tenant's schema
 * writes where the relay reads
 * @param withoutSnapshot prefix for a caller's statement that must see the latest version
 * of a row. Otherwise MariaDB rolls the caller back if the relay has just taken that row.
 */
record OutboxSchema(Dialect dialect, String table, String withoutSnapshot) {

	static final String NAME = "kafka_queue_outbox";

	/**
	 * Finds and checks the table, with no other connection than that of the session.
	 * @return empty if it is missing
	 * @throws QueueConfigurationException if it is not fit for use
	 */
	static Optional<OutboxSchema> find(OutboxSession session) {
		Optional<OutboxSchema> found = session.inTransaction((own) -> Tables.qualifiedName(own.jdbc(), NAME)
			.map((table) -> new OutboxSchema(own.dialect(), table,
					hasSnapshotIsolation(own) ? "SET STATEMENT innodb_snapshot_isolation = OFF FOR " : "")));
		DataSource connection = Objects.requireNonNull(session.jdbc().getDataSource());
		found.ifPresent(
				(schema) -> schema.check(connection).require(new JdbcTransactionManager(connection), "held_key"));
		return found;
	}

	private static boolean hasSnapshotIsolation(OutboxSession session) {
		return session.dialect() == Dialect.MARIADB
				&& !session.jdbc().queryForList("SHOW VARIABLES LIKE 'innodb_snapshot_isolation'").isEmpty();
	}

	/**
	 * The check of the table's grants and transactions. Its test row belongs to no
	 * service and is never due, so no relay sends it.
	 */
	TableCheck check(DataSource database) {
		return new TableCheck(database, this.table, "(id, service) VALUES (?, '')");
	}

	/**
	 * The statement that locks the row with an id. If there is no such row, it inserts a
	 * placeholder without a record. Its parameters are id and service.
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
