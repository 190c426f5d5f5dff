package io.queuestarter.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

import javax.sql.DataSource;

import ch.vorburger.mariadb4j.DB;
import ch.vorburger.mariadb4j.DBConfigurationBuilder;
import com.zaxxer.hikari.HikariDataSource;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.HikariDataSourcePoolMetadata;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

/**
 * Databases for tests: H2, PostgreSQL, MariaDB and MySQL.
 */
public final class Database {

	private Database() {
	}

	/** Address of a new database in memory. */
	public static String h2() {
		return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000";
	}

	/** Address of a new database of this JVM's PostgreSQL server. */
	public static String postgres() {
		String name = "t" + UUID.randomUUID().toString().replace("-", "");
		new JdbcTemplate(Postgres.SERVER.getPostgresDatabase()).execute("CREATE DATABASE " + name);
		return Postgres.SERVER.getJdbcUrl("postgres", name);
	}

	/** Address of a new database of this JVM's MariaDB server. */
	public static String mariadb() {
		return "jdbc:mariadb://localhost:" + Maria.SERVER.getConfiguration().getPort() + "/t"
				+ UUID.randomUUID().toString().replace("-", "") + "?user=root&createDatabaseIfNotExist=true";
	}

	/** Address of a new database of this JVM's MySQL server. */
	public static String mysql() {
		return "jdbc:mysql://localhost:" + MySql.SERVER.port() + "/t" + UUID.randomUUID().toString().replace("-", "")
				+ "?user=root&createDatabaseIfNotExist=true";
	}

	/** Address of a new database, by the name that the product has in our scripts. */
	public static String of(String product) {
		return switch (product) {
			case "h2" -> h2();
			case "postgresql" -> postgres();
			case "mariadb" -> mariadb();
			case "mysql" -> mysql();
			default -> throw new IllegalArgumentException(product);
		};
	}

	public static int portOf(String url) {
		return URI.create(url.substring("jdbc:".length())).getPort();
	}

	/** The address of a database behind a proxy. */
	public static String through(int port, String url) {
		return url.replace(":" + portOf(url), ":" + port);
	}

	/** Runs a script of the class path. */
	public static void run(String script, DataSource database) {
		new ResourceDatabasePopulator(new ClassPathResource(script)).execute(database);
	}

	/** Returns its name, which has no letter whose case a database could change. */
	public static String newSchema(DataSource database) {
		String name = "_" + Long.toUnsignedString(System.nanoTime());
		new JdbcTemplate(database).execute("CREATE SCHEMA " + name);
		return name;
	}

	/** With {@code null}, the connection keeps the schema of its last user. */
	public static void useSchema(Connection connection, String schema) throws SQLException {
		if (schema != null) {
			// Each driver ignores one of the two.
			connection.setSchema(schema);
			connection.setCatalog(schema);
		}
	}

	/** A PostgreSQL server that can be restarted. */
	public static final class Server implements AutoCloseable {

		private final Path data;

		private EmbeddedPostgres server;

		/**
		 * Starts a server.
		 * @param data folder for its data
		 */
		public Server(Path data) {
			this.data = data;
			this.server = start(0);
		}

		private EmbeddedPostgres start(int port) {
			try {
				return EmbeddedPostgres.builder()
					.setDataDirectory(this.data)
					.setCleanDataDirectory(false)
					.setPort(port)
					.start();
			}
			catch (IOException ex) {
				throw new UncheckedIOException("PostgreSQL did not start", ex);
			}
		}

		/** Address of its database. */
		public String url() {
			return this.server.getJdbcUrl("postgres", "postgres");
		}

		/** Its database. */
		public DataSource dataSource() {
			return this.server.getPostgresDatabase();
		}

		/** Ends all connections and starts again at the same port. */
		public void restart() {
			int port = this.server.getPort();
			close();
			this.server = start(port);
		}

		@Override
		public void close() {
			try {
				this.server.close();
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}

	}

	/** The beans that Spring Boot makes of {@code spring.datasource}. */
	@Configuration(proxyBeanMethods = false)
	public static class Beans {

		@Bean
		HikariDataSource dataSource(@Value("${url}") String url, @Value("${connections:10}") int connections,
				@Value("${connection-timeout:30000}") long timeoutMillis) {
			HikariDataSource database = new HikariDataSource();
			database.setJdbcUrl(url);
			database.setMaximumPoolSize(connections);
			database.setConnectionTimeout(timeoutMillis);
			return database;
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource database) {
			return new JdbcTransactionManager(database);
		}

		@Bean
		JdbcTemplate jdbc(DataSource database) {
			return new JdbcTemplate(database);
		}

		@Bean
		DataSourcePoolMetadataProvider pools() {
			return (database) -> new HikariDataSourcePoolMetadata((HikariDataSource) database);
		}

	}

	/** Started on first use. */
	private static final class MySql {

		static final ServerProcess SERVER = ServerProcess.mysql();

	}

	/** Started on first use. */
	private static final class Maria {

		static final DB SERVER = start();

		private static DB start() {
			try {
				// By default, all JVMs unpack the programs into one folder. One would
				// then overwrite or delete what another is running.
				Path folder = Files.createTempDirectory("mariadb");
				DB server = DB.newEmbeddedDB(DBConfigurationBuilder.newBuilder()
					.setPort(0)
					.setBaseDir(folder.toFile())
					.setSecurityDisabled(false)
					.addArg("--init-file=" + Files.writeString(folder.resolve("init.sql"),
							"ALTER USER root@localhost IDENTIFIED BY '';"))
					.addArg("--user=" + System.getProperty("user.name"))
					// Otherwise it creates a certificate first, which takes up to a
					// minute.
					.addArg("--skip-ssl")
					// The default since version 11.6.2.
					.addArg("--innodb-snapshot-isolation=ON")
					.build());
				server.start();
				return server;
			}
			catch (Exception ex) {
				throw new IllegalStateException("MariaDB did not start", ex);
			}
		}

	}

	/** Started on first use. */
	private static final class Postgres {

		static final EmbeddedPostgres SERVER = start();

		private static EmbeddedPostgres start() {
			try {
				return EmbeddedPostgres.builder().setServerConfig("max_connections", "200").start();
			}
			catch (IOException ex) {
				throw new IllegalStateException("PostgreSQL did not start", ex);
			}
		}

	}

}
