package io.queuestarter.internal.spring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Finds the schema of a table, by resolving its name as a statement on the connection
 * would. The inbox and the outbox need the qualified name, because an application may
 * switch connections to the schemas of its tenants.
 */
public final class Tables {

	private Tables() {
	}

	/**
	 * Returns the name with its schema, which stays valid when a connection changes its
	 * own schema. A missing table does not abort the caller's transaction.
	 * @return empty if the connection sees no such table
	 */
	public static Optional<String> qualifiedName(JdbcTemplate jdbc, String table) {
		if ("PostgreSQL"
			.equals(jdbc.execute((Connection connection) -> connection.getMetaData().getDatabaseProductName()))) {
			// The table may be in any schema of the search path.
			return jdbc.query(
					"SELECT nspname FROM pg_namespace WHERE oid = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass('"
							+ table + "'))",
					(row, number) -> qualified(row.getStatement().getConnection(), row.getString(1), table))
				.stream()
				.findAny();
		}
		if (!isReadable(jdbc, table)) {
			return Optional.empty();
		}
		try {
			// The drivers of MySQL and MariaDB call a schema a catalog.
			String name = String.valueOf(jdbc.execute((Connection connection) -> qualified(connection,
					Objects.toString(connection.getSchema(), connection.getCatalog()), table)));
			// The plain name may also lead to another schema, as a synonym does.
			return Optional.of(isReadable(jdbc, name) ? name : table);
		}
		catch (UncategorizedSQLException ex) {
			// SQL Server reports a missing table in this way.
			return Optional.of(table);
		}
	}

	/**
	 * The qualified names of all tables with this name that the connection's role can
	 * see.
	 */
	public static List<String> inAllSchemas(JdbcTemplate jdbc, String table) {
		return jdbc.query("SELECT TABLE_SCHEMA FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_NAME IN (?, ?)",
				(row, number) -> qualified(row.getStatement().getConnection(), row.getString(1), table), table,
				table.toUpperCase(Locale.ROOT));
	}

	private static String qualified(Connection connection, @Nullable String schema, String table) throws SQLException {
		String quote = connection.getMetaData().getIdentifierQuoteString();
		return (schema != null) ? quote + schema.replace(quote, quote + quote) + quote + "." + table : table;
	}

	public static boolean isReadable(JdbcTemplate jdbc, String table) {
		return TableCheck.ifUsable(() -> jdbc.queryForList("SELECT id FROM " + table + " WHERE 1 = 0").isEmpty());
	}

}
