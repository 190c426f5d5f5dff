package io.queuestarter.internal.spring.outbox;

import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.queuestarter.QueueConfigurationException;

/** What differs between the databases. */
enum Dialect {

	POSTGRESQL("CAST(FLOOR(EXTRACT(EPOCH FROM statement_timestamp()) * 1000) AS BIGINT)"),

	MARIADB("(TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) DIV 1000)"),

	H2("CAST(FLOOR(EXTRACT(EPOCH FROM CURRENT_TIMESTAMP) * 1000) AS BIGINT)");

	/** Milliseconds since 1970, whatever the session's time zone is. */
	final String now;

	Dialect(String now) {
		this.now = now;
	}

	static Dialect of(String product) {
		return Stream.of(values())
			.filter((dialect) -> dialect.name().equalsIgnoreCase(product))
			.findAny()
			.orElseThrow(() -> new QueueConfigurationException(
					"kafka-queue.outbox.enabled is true, but the database is " + product + ".",
					"Use PostgreSQL, MariaDB with its own driver, or H2; or switch the outbox off."));
	}

	String script() {
		return "io/queuestarter/outbox/schema-" + name().toLowerCase(Locale.ROOT) + ".sql";
	}

	/**
	 * Inserts a row, or replaces the one with its id. On PostgreSQL, a duplicate key
	 * would abort the caller's transaction.
	 */
	String upsert(List<String> columns, String values) {
		String into = "INTO kafka_queue_outbox (" + String.join(", ", columns) + ") ";
		Function<String, String> changes = (form) -> columns.stream()
			.skip(1)
			.map((column) -> form.replace("#", column))
			.collect(Collectors.joining(", "));
		return switch (this) {
			case POSTGRESQL ->
				"INSERT " + into + values + " ON CONFLICT (id) DO UPDATE SET " + changes.apply("# = EXCLUDED.#");
			case MARIADB -> "INSERT " + into + values + " ON DUPLICATE KEY UPDATE " + changes.apply("# = VALUES(#)");
			case H2 -> "MERGE " + into + "KEY (id) " + values;
		};
	}

}
