package io.queuestarter.internal.spring.jdbc;

import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.hibernate.jpa.HibernatePersistenceProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Holds the check against what the database does: a set-up is accepted exactly if a row
 * commits and rolls back with the transaction.
 */
class SharedConnectionTests {

	@ParameterizedTest
	@CsvSource(textBlock = """
			JDBC,                            PLAIN,             true,  true
			JDBC,                            PLAIN,             false, true
			JDBC,                            TRANSACTION_AWARE, true,  true
			JDBC,                            LAZY,              true,  true
			JDBC_BEHIND_WRAPPER,             LAZY,              true,  false
			JDBC_BEHIND_WRAPPER,             LAZY,              false, false
			JPA,                             PLAIN,             true,  true
			JPA,                             PLAIN,             false, true
			JPA,                             TRANSACTION_AWARE, true,  true
			JPA,                             LAZY,              true,  true
			JPA_WITHOUT_ADAPTER,             PLAIN,             true,  false
			JPA_WITHOUT_ADAPTER,             PLAIN,             false, false
			JPA_WITHOUT_ADAPTER,             TRANSACTION_AWARE, false, false
			JPA_THAT_LEAVES_AUTO_COMMIT_SET, PLAIN,             true,  false
			JPA_THAT_LEAVES_AUTO_COMMIT_SET, PLAIN,             false, true
			""")
	void setUpIsAcceptedOnlyIfRowsFollowTheTransaction(Manager kind, Wrapper wrapper, boolean autoCommit,
			boolean isSafe) {
		String url = Database.h2();
		JdbcTemplate outside = new JdbcTemplate(new DriverManagerDataSource(url));
		outside.execute("CREATE TABLE outcome (name VARCHAR(20))");
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(url);
			pool.setAutoCommit(autoCommit);
			DataSource database = wrapper.around(pool);
			PlatformTransactionManager manager = kind.of(database, pool);
			SharedConnection connection = new SharedConnection(database);

			for (String outcome : List.of("rollback", "commit")) {
				new TransactionTemplate(manager).executeWithoutResult((transaction) -> {
					assertThat(connection.isSharedBy(manager)).as("before a statement").isEqualTo(isSafe);
					new JdbcTemplate(database).update("INSERT INTO outcome VALUES (?)", outcome);
					assertThat(connection.isSharedBy(manager)).as("after a statement").isEqualTo(isSafe);
					if (outcome.equals("rollback")) {
						transaction.setRollbackOnly();
					}
				});
			}

			assertThat(outside.queryForList("SELECT name FROM outcome", String.class).equals(List.of("commit")))
				.as("only the committed row is stored")
				.isEqualTo(isSafe);
			assertThat(catchThrowable(() -> connection.requireAtStartup("The inbox", List.of(manager))) == null)
				.as("starts")
				.isEqualTo(isSafe);
		}
	}

	@Test
	void checksLeaveTheThreadAndItsTransactionAsTheyWere() {
		DataSource database = new DriverManagerDataSource(Database.h2());
		JdbcTransactionManager manager = new JdbcTransactionManager(database);
		manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);

		new TransactionTemplate(manager).executeWithoutResult((transaction) -> {
			new SharedConnection(database).requireAtStartup("The inbox", List.of(manager));

			assertThat(transaction.isRollbackOnly()).isFalse();
		});

		assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
	}

	enum Wrapper {

		PLAIN, TRANSACTION_AWARE, LAZY;

		DataSource around(DataSource pool) {
			return switch (this) {
				case PLAIN -> pool;
				case TRANSACTION_AWARE -> new TransactionAwareDataSourceProxy(pool);
				case LAZY -> new LazyConnectionDataSourceProxy(pool);
			};
		}

	}

	enum Manager {

		JDBC, JDBC_BEHIND_WRAPPER, JPA, JPA_WITHOUT_ADAPTER, JPA_THAT_LEAVES_AUTO_COMMIT_SET;

		PlatformTransactionManager of(DataSource database, DataSource pool) {
			if (this == JDBC || this == JDBC_BEHIND_WRAPPER) {
				return new JdbcTransactionManager((this == JDBC) ? database : pool);
			}
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(database);
			factory.setManagedTypes(PersistenceManagedTypes.of());
			if (this == JPA_WITHOUT_ADAPTER) {
				factory.setPersistenceProvider(new HibernatePersistenceProvider());
			}
			else {
				factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			}
			factory.setJpaPropertyMap(Map.of("hibernate.connection.provider_disables_autocommit",
					this == JPA_THAT_LEAVES_AUTO_COMMIT_SET));
			factory.afterPropertiesSet();
			return new JpaTransactionManager(factory.getObject());
		}

	}

}
