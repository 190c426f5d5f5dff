package io.queuestarter.internal.spring.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.atomikos.icatch.jta.UserTransactionManager;
import com.atomikos.jdbc.AtomikosNonXADataSourceBean;
import com.zaxxer.hikari.HikariDataSource;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import org.hibernate.jpa.HibernatePersistenceProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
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
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.internal.engine.delivery.transaction.AfterCommit;
import io.queuestarter.internal.engine.handler.TransactionGuard;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

/**
 * Holds the check against what the database does: a set-up is accepted exactly if a row
 * commits and rolls back with the transaction.
 */
class SharedConnectionTests {

	private final String url = Database.h2();

	private final JdbcTemplate outside = new JdbcTemplate(new DriverManagerDataSource(this.url));

	private final HikariDataSource pool = new HikariDataSource();

	@BeforeEach
	void createTable() {
		this.outside.execute("CREATE TABLE outcome (id VARCHAR(36) PRIMARY KEY)");
		this.pool.setJdbcUrl(this.url);
		this.pool.setMinimumIdle(0);
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	static Stream<Arguments> setUps() {
		return Stream.of(Manager.values())
			.flatMap((kind) -> Stream.of(Wrapper.values())
				// In this pair, Hibernate and the proxy ask each other for the connection
				// forever.
				.filter((wrapper) -> kind != Manager.JPA_THAT_LEAVES_AUTO_COMMIT_SET
						|| wrapper != Wrapper.TRANSACTION_AWARE)
				.flatMap((wrapper) -> Stream.of(true, false)
					.map((autoCommit) -> Arguments.of(kind, wrapper, autoCommit))));
	}

	@ParameterizedTest
	@MethodSource("setUps")
	void setUpIsAcceptedOnlyIfRowsFollowTheTransaction(Manager kind, Wrapper wrapper, boolean autoCommit) {
		this.pool.setAutoCommit(autoCommit);
		DataSource database = wrapper.around(this.pool);

		assertAcceptedOnlyIfSafe(database, kind.of(database, this.pool), switch (kind) {
			case JDBC, JPA -> true;
			case JDBC_BEHIND_WRAPPER -> wrapper == Wrapper.PLAIN || wrapper == Wrapper.TRANSACTION_AWARE;
			case JPA_WITHOUT_ADAPTER -> false;
			case JPA_THAT_LEAVES_AUTO_COMMIT_SET -> !autoCommit;
		});
	}

	@Test
	void jtaIsAcceptedOnlyWithADataSourceThatEnlists() throws Exception {
		UserTransactionManager atomikos = new UserTransactionManager();
		atomikos.init();
		AtomikosNonXADataSourceBean enlisting = new AtomikosNonXADataSourceBean();
		try {
			enlisting.setUniqueResourceName("outcomes");
			enlisting.setDriverClassName("org.h2.Driver");
			enlisting.setUrl(this.url);
			enlisting.setMaxPoolSize(2);
			JtaTransactionManager manager = new JtaTransactionManager(atomikos, atomikos);

			assertAcceptedOnlyIfSafe(enlisting, manager, true);
			assertAcceptedOnlyIfSafe(this.pool, manager, false);
			assertAcceptedOnlyIfSafe(new DriverManagerDataSource(this.url + ";AUTOCOMMIT=OFF"), manager, false);
		}
		finally {
			enlisting.close();
			atomikos.close();
		}
	}

	private void assertAcceptedOnlyIfSafe(DataSource database, PlatformTransactionManager manager, boolean isSafe) {
		this.outside.update("DELETE FROM outcome");
		SharedConnection connection = checkOf(database);
		for (String outcome : List.of("rollback", "commit")) {
			new TransactionTemplate(manager).executeWithoutResult((transaction) -> {
				assertThat(connection.join(manager)).as("before a statement").isEqualTo(isSafe);
				new JdbcTemplate(database).update("INSERT INTO outcome VALUES (?)", outcome);
				assertThat(connection.join(manager)).as("after a statement").isEqualTo(isSafe);
				if (outcome.equals("rollback")) {
					transaction.setRollbackOnly();
				}
			});
		}
		assertThat(stored().equals(List.of("commit"))).as("only the committed row is stored").isEqualTo(isSafe);
		assertThat(catchThrowable(() -> connection.requireAtStartup("The inbox", List.of(manager))) == null)
			.as("starts")
			.isEqualTo(isSafe);
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			REQUIRED,     nothing, inner outer
			REQUIRED,     outer,   ''
			REQUIRED,     inner,   ''
			REQUIRES_NEW, outer,   inner
			REQUIRES_NEW, inner,   outer
			NESTED,       outer,   ''
			NESTED,       inner,   outer
			""")
	void jdbcManagerCannotEndTheTransactionOfJpa(String propagation, String failing, String expected) {
		PlatformTransactionManager jpa = Manager.JPA.of(this.pool, this.pool);
		TransactionTemplate inner = new TransactionTemplate(new JdbcTransactionManager(this.pool));
		inner.setPropagationBehaviorName("PROPAGATION_" + propagation);
		BiConsumer<String, TransactionStatus> work = (name, transaction) -> {
			new JdbcTemplate(this.pool).update("INSERT INTO outcome VALUES (?)", name);
			if (name.equals(failing)) {
				transaction.setRollbackOnly();
			}
		};

		Throwable error = catchThrowable(() -> new TransactionTemplate(jpa).executeWithoutResult((outer) -> {
			checkOf(this.pool).join(jpa);
			work.accept("outer", outer);
			inner.executeWithoutResult((transaction) -> work.accept("inner", transaction));
		}));

		assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
		assertThat(String.join(" ", stored())).isEqualTo(expected);
		assertThat((error != null) ? error.getClass() : null)
			.isEqualTo((propagation.equals("REQUIRED") && failing.equals("inner")) ? RolledBackException.class : null);
	}

	@Test
	void jdbcTransactionAfterTheCommitOfJpaStillCommits() {
		this.pool.setAutoCommit(false);
		PlatformTransactionManager jpa = Manager.JPA.of(this.pool, this.pool);
		Runnable later = () -> new TransactionTemplate(new JdbcTransactionManager(this.pool)).executeWithoutResult(
				(transaction) -> new JdbcTemplate(this.pool).update("INSERT INTO outcome VALUES ('later')"));

		new TransactionTemplate(jpa).executeWithoutResult((transaction) -> {
			AfterCommit.run(later, () -> fail("rolled back"));
			checkOf(this.pool).join(jpa);
		});

		assertThat(stored()).containsExactly("later");
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			nothing, inner later outer row
			outer,   ''
			later,   ''
			""")
	void jdbcTransactionThatBeganInsideJpaJoinsItOnceItAddsARow(String failing, String expected) {
		JpaTransactionManager jpa = (JpaTransactionManager) Manager.JPA.of(this.pool, this.pool);
		new TransactionGuard().postProcessAfterInitialization(jpa, "jpa");
		TransactionTemplate jdbc = new TransactionTemplate(new JdbcTransactionManager(this.pool));
		List<String> seenByCallback = new ArrayList<>();

		Throwable error = catchThrowable(() -> new TransactionTemplate(jpa).executeWithoutResult((outer) -> {
			insert("outer");
			jdbc.executeWithoutResult((inner) -> {
				insert("inner");
				addRow(jpa);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCommit() {
						seenByCallback.addAll(stored());
					}
				});
			});
			jdbc.executeWithoutResult((later) -> {
				insert("later");
				if (failing.equals("later")) {
					later.setRollbackOnly();
				}
			});
			Assert.state(!failing.equals("outer"), "Declined");
		}));

		assertThat(String.join(" ", stored())).isEqualTo(expected);
		assertThat(seenByCallback).isEqualTo(stored());
		assertThat(error == null).isEqualTo(failing.equals("nothing"));
		assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
	}

	@Test
	void rowOfAJdbcTransactionAfterTheEndOfJpaStillCommits() {
		this.pool.setAutoCommit(false);
		PlatformTransactionManager jpa = Manager.JPA.of(this.pool, this.pool);
		Runnable later = () -> new TransactionTemplate(new JdbcTransactionManager(this.pool))
			.executeWithoutResult((transaction) -> addRow(jpa));

		new TransactionTemplate(jpa)
			.executeWithoutResult((transaction) -> AfterCommit.run(later, () -> fail("rolled back")));

		assertThat(stored()).containsExactly("row");
	}

	@Test
	void rowRollsBackWithAJpaTransactionThatACallbackHasBegun() {
		PlatformTransactionManager jpa = Manager.JPA.of(this.pool, this.pool);
		TransactionTemplate separate = new TransactionTemplate(jpa);
		separate.setPropagationBehaviorName("PROPAGATION_REQUIRES_NEW");
		Runnable later = () -> separate.executeWithoutResult((transaction) -> {
			transactional("REQUIRED", () -> addRow(jpa)).run();
			transaction.setRollbackOnly();
			this.outside.update("INSERT INTO outcome VALUES ('callback')");
		});

		separate.executeWithoutResult((transaction) -> AfterCommit.run(later, () -> fail("rolled back")));

		assertThat(stored()).containsExactly("callback");
	}

	@Test
	void rowOfAMethodThatRequiresANewJdbcTransactionSurvivesTheRollbackOfJpa() {
		PlatformTransactionManager jpa = Manager.JPA.of(this.pool, this.pool);
		Runnable audit = transactional("REQUIRES_NEW", transactional("REQUIRED", () -> addRow(jpa)));

		new TransactionTemplate(jpa).executeWithoutResult((transaction) -> {
			audit.run();
			transaction.setRollbackOnly();
		});

		assertThat(stored()).containsExactly("row");
	}

	private Runnable transactional(String propagation, Runnable method) {
		DefaultTransactionAttribute attribute = new DefaultTransactionAttribute();
		attribute.setPropagationBehaviorName("PROPAGATION_" + propagation);
		ProxyFactory proxy = new ProxyFactory(Runnable.class, new TransactionInterceptor(
				(TransactionManager) new JdbcTransactionManager(this.pool), (any, type) -> attribute));
		proxy.setTarget(method);
		return (Runnable) proxy.getProxy();
	}

	/** As the outbox does. */
	private void addRow(PlatformTransactionManager manager) {
		assertThat(checkOf(this.pool).join(manager)).isTrue();
		insert("row");
	}

	private void insert(String id) {
		new JdbcTemplate(this.pool).update("INSERT INTO outcome VALUES (?)", id);
	}

	private List<String> stored() {
		return this.outside.queryForList("SELECT id FROM outcome ORDER BY id", String.class);
	}

	private static SharedConnection checkOf(DataSource database) {
		return new SharedConnection(database, () -> new TableCheck(database, "outcome", "VALUES (?)"));
	}

	@Test
	void checksLeaveTheThreadAndItsTransactionAsTheyWere() {
		DataSource database = new DriverManagerDataSource(Database.h2());
		JdbcTransactionManager manager = new JdbcTransactionManager(database);
		manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);

		new TransactionTemplate(manager).executeWithoutResult((transaction) -> {
			checkOf(database).requireAtStartup("The inbox", List.of(manager));

			assertThat(transaction.isRollbackOnly()).isFalse();
		});

		assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
	}

	enum Wrapper {

		PLAIN, TRANSACTION_AWARE, LAZY, PROXY;

		DataSource around(DataSource pool) {
			return switch (this) {
				case PLAIN -> pool;
				case TRANSACTION_AWARE -> new TransactionAwareDataSourceProxy(pool);
				case LAZY -> new LazyConnectionDataSourceProxy(pool);
				case PROXY -> new ProxyDataSource(pool);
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
