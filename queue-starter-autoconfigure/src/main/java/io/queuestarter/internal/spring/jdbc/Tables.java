package io.queuestarter.internal.spring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;

/** Finds a table in the way that a statement on the connection would. */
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
					"SELECT quote_ident(nspname) FROM pg_namespace WHERE oid = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass('"
							+ table + "'))",
					(row, number) -> row.getString(1) + "." + table)
				.stream()
				.findAny();
		}
		if (!isReadable(jdbc, table)) {
			return Optional.empty();
		}
		String qualified = jdbc.execute(Tables::quotedSchema) + "." + table;
		// The name may also be a synonym for a table of another schema.
		return Optional.of(isReadable(jdbc, qualified) ? qualified : table);
	}

	/** The drivers of MySQL and MariaDB call a schema a catalog. */
	private static String quotedSchema(Connection connection) throws SQLException {
		String schema = connection.getSchema();
		String quote = connection.getMetaData().getIdentifierQuoteString();
		return quote + String.valueOf((schema != null) ? schema : connection.getCatalog()).replace(quote, quote + quote)
				+ quote;
	}

	private static boolean isReadable(JdbcTemplate jdbc, String table) {
		try {
			jdbc.queryForList("SELECT id FROM " + table + " WHERE 1 = 0");
			return true;
		}
		catch (BadSqlGrammarException ex) {
			return false;
		}
	}

}
