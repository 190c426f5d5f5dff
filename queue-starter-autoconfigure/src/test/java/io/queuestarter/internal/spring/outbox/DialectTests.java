package io.queuestarter.internal.spring.outbox;

import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;

import io.queuestarter.QueueConfigurationException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Which dialect a server gets, and how it replaces a row. */
class DialectTests {

	@Test
	void mySqlNeedsVersionEightUnlessTheServerIsMariaDb() throws SQLException {
		try (SimulatedDatabase database = new SimulatedDatabase("MySQL")) {
			DatabaseMetaData server = database.getConnection().getMetaData();
			assertThat(Dialect.of(server)).isEqualTo(Dialect.MYSQL);

			database.metadata.putAll(Map.of("getDatabaseMajorVersion", 5, "getDatabaseProductVersion", "5.7.44"));
			assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> Dialect.of(server))
				.withMessageContaining("MySQL 5.7.44");

			database.metadata.put("getDatabaseProductVersion", "5.5.5-10.11.6-MariaDB");
			assertThat(Dialect.of(server)).isEqualTo(Dialect.MARIADB);
		}
	}

	@Test
	void upsertReplacesEachColumnButTheId() {
		List<String> columns = List.of("id", "a", "b");
		assertThat(Dialect.POSTGRESQL.upsert("t", columns, "VALUES (1, 2, 3)"))
			.endsWith("DO UPDATE SET a = EXCLUDED.a, b = EXCLUDED.b");
		assertThat(Dialect.MYSQL.upsert("t", columns, "VALUES (1, 2, 3)"))
			.endsWith("KEY UPDATE a = VALUES(a), b = VALUES(b)");
	}

}
