package io.queuestarter.internal.spring.outbox;

import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.queuestarter.QueueConfigurationException;

/**
 * The databases that the outbox supports, and the SQL that differs between them.
 */
enum Dialect {

	POSTGRESQL, MARIADB, MYSQL, H2;

	/** The first version with {@code SKIP LOCKED}. */
	private static final int OLDEST_MYSQL = 8;

	static Dialect of(DatabaseMetaData database) throws SQLException {
		String version = database.getDatabaseProductVersion();
		// MySQL's driver calls each server MySQL.
		String product = version.contains("MariaDB") ? "MariaDB" : database.getDatabaseProductName();
		int major = database.getDatabaseMajorVersion();
		return Stream.of(values())
			.filter((dialect) -> dialect.name().equalsIgnoreCase(product)
					&& (dialect != MYSQL || major >= OLDEST_MYSQL))
			.findAny()
			.orElseThrow(() -> new QueueConfigurationException(
					"kafka-queue.outbox.enabled is true, but the database is " + product + " " + version + ".",
					"Use PostgreSQL, MySQL 8.0 or later, MariaDB or H2; or switch the outbox off."));
	}

	String script() {
		return "io/queuestarter/outbox/schema-" + name().toLowerCase(Locale.ROOT) + ".sql";
	}

	/**
	 * An SQL expression for the current time in milliseconds since 1970, whatever the
	 * session's time zone is.
	 */
	String now() {
		return switch (this) {
			case POSTGRESQL -> "CAST(FLOOR(EXTRACT(EPOCH FROM statement_timestamp()) * 1000) AS BIGINT)";
			case MARIADB, MYSQL -> "(TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) DIV 1000)";
			case H2 -> "CAST(FLOOR(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000) AS BIGINT)";
		};
	}

	/**
	 * A query that identifies the database. If two connections get the same answer, a
	 * qualified name means the same table to both. A clone of the database gives another
	 * answer.
	 */
	String identityQuery() {
		return switch (this) {
			case POSTGRESQL -> "SELECT current_database() || ' ' || EXTRACT(EPOCH FROM pg_postmaster_start_time())";
			case MARIADB -> "SELECT CONCAT_WS(' ', @@hostname, @@port, @@datadir)";
			case MYSQL -> "SELECT CONCAT_WS(' ', @@hostname, @@port, @@server_uuid)";
			case H2 -> "SELECT CONCAT_WS(' ', DATABASE(), DATABASE_PATH())";
		};
	}

	/**
	 * A statement that inserts a row, or replaces the row with the same id, which is the
	 * first column. Catching a duplicate key instead would abort the caller's transaction
	 * on PostgreSQL.
	 */
	String upsert(String table, List<String> columns, String values) {
		String into = "INTO " + table + " (" + String.join(", ", columns) + ") ";
		Function<String, String> changes = (form) -> columns.stream()
			.skip(1)
			.map((column) -> form.replace("#", column))
			.collect(Collectors.joining(", "));
		return switch (this) {
			case POSTGRESQL ->
				"INSERT " + into + values + " ON CONFLICT (id) DO UPDATE SET " + changes.apply("# = EXCLUDED.#");
			case MARIADB, MYSQL ->
				"INSERT " + into + values + " ON DUPLICATE KEY UPDATE " + changes.apply("# = VALUES(#)");
			case H2 -> "MERGE " + into + "KEY (id) " + values;
		};
	}

	/**
	 * The SQL after a column's name that compares it with several values; bind them with
	 * {@link #arguments}. PostgreSQL gets an array, so that the statement is the same for
	 * any number of values.
	 */
	String inClause(int count) {
		return (this != POSTGRESQL) ? " IN (?" + ", ?".repeat(count - 1) + ")" : " = ANY (?)";
	}

	Object[] arguments(Object[] values) {
		return (this != POSTGRESQL) ? values : new Object[] { values };
	}

}
