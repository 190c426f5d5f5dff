package io.queuestarter.internal.spring.inbox;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.delivery.RolledBackException;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * The inbox stores an id only with all the work of its record, and changes nothing else
 * in the handler's transaction.
 */
@Tag("slow")
class EarlyCommitTests {

	@AutoClose
	private final HikariDataSource pool = new HikariDataSource();

	@AutoClose("shutdownNow")
	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final JdbcTemplate jdbc = new JdbcTemplate(this.pool);

	private JdbcTemplate outside;

	private InboxCalls calls;

	@OnEachDatabase
	void recordWhoseHandlerCommitsAndThenFailsRunsAgain(String product) {
		open(product);
		try (LogLines log = LogLines.of(Inbox.class.getName(), Level.WARN).withoutEarlierThreads()) {
			failAfter(() -> book("rolled back"));
			assertThat(log.texts(Level.WARN)).noneMatch((line) -> line.contains("orders-0@0 committed"));

			failAfter(() -> {
				book("first half");
				commit();
				assertThat(ids()).as("what a crash would leave").doesNotContain(this.calls.idOf("a"));
			});

			assertThat(log.texts(Level.WARN)).anyMatch((line) -> line.contains("orders-0@0 committed"));
		}
		failAfter(() -> this.jdbc.execute("TRUNCATE TABLE event"));
		assertThat(ids()).isEmpty();

		for (int delivery = 0; delivery < 2; delivery++) {
			this.calls.deliver("a", (attempt) -> {
				commit();
				book("second half");
			});
		}

		assertThat(booked()).containsExactly("first half", "second half");
		assertThat(ids()).containsExactly(this.calls.idOf("a"));
	}

	@OnEachDatabase
	void batchAndCallbackThatCommitAndThenFailRunAgain(String product) {
		open(product);
		Runnable commitAndFail = () -> {
			commit();
			throw new IllegalStateException("Declined");
		};

		assertThatIllegalStateException()
			.isThrownBy(() -> this.calls.deliverBatch((key) -> commitAndFail.run(), "a", "b"));
		assertThatIllegalStateException()
			.isThrownBy(() -> this.calls.deliver("c", (attempt) -> TransactionSynchronizationManager
				.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void beforeCommit(boolean readOnly) {
						commitAndFail.run();
					}
				})));
		this.calls.deliverBatch(this::book, "a", "b", "c");

		assertThat(booked()).containsExactly("a", "b", "c");
	}

	@OnEachDatabase
	void rollbackOnTheWayFailsTheAttempt(String product) {
		open(product);

		assertThatExceptionOfType(RolledBackException.class).isThrownBy(() -> this.calls.deliver("a", (attempt) -> {
			book("first half");
			this.jdbc.execute("ROLLBACK");
			book("second half");
		}));

		assertThat(booked()).isEmpty();
		assertThat(ids()).isEmpty();
	}

	@OnEachDatabase
	void duplicatesOnOtherInstancesWaitForTheRunningCall(String product) {
		open(product);
		List<InboxCalls> others = List.of(instance(this.pool), instance(this.pool));

		deliverDuplicatesDuringACall(others, () -> book("a"));

		assertThat(others).allSatisfy((other) -> assertThat(other.results).containsExactly("duplicate a"));
		assertThat(booked()).containsExactly("a");
	}

	@Test
	void duplicateOnThisInstanceAlsoWaitsForACallThatHasCommitted() {
		open("h2");

		deliverDuplicatesDuringACall(List.of(this.calls), this::commit);

		assertThat(this.calls.results).containsExactly("duplicate a");
	}

	private void deliverDuplicatesDuringACall(List<InboxCalls> instances, Runnable work) {
		List<Future<?>> duplicates = new ArrayList<>();
		this.calls.deliver("a", (attempt) -> {
			work.run();
			instances.forEach((each) -> duplicates
				.add(this.threads.submit(() -> each.deliver("a", (again) -> each.results.add("ran")))));
			QueueApp.eventually()
				.during(Duration.ofMillis(300))
				.until(() -> duplicates.stream().noneMatch(Future::isDone));
		});
		assertThat(duplicates).allSatisfy((each) -> assertThat(each).succeedsWithin(Duration.ofMinutes(1)));
	}

	/**
	 * Another transaction sells a seat while the handler would wait for the lock of its
	 * event.
	 */
	@OnEachDatabase
	void handlerSeesWhatWasCommittedBeforeItsFirstQuery(String product) {
		open(product);
		for (String keys : List.of("a", "b c", "a c d e")) {
			AtomicBoolean hasCounted = new AtomicBoolean();
			this.calls.deliverBatch((key) -> {
				if (!hasCounted.getAndSet(true)) {
					this.outside.update("INSERT INTO booking VALUES ('seat')");
					assertThat(this.jdbc.queryForList("SELECT * FROM booking")).as(keys).hasSameSizeAs(booked());
				}
			}, keys.split(" "));
		}

		assertThat(booked()).hasSize(3);
	}

	@OnEachDatabase
	void serializableCallsWithDifferentIdsDoNotConflict(String product) {
		open(product);
		if (product.equals("postgresql")) {
			this.jdbc.execute("VACUUM ANALYZE kafka_queue_inbox");
		}
		this.calls.isolation = TransactionDefinition.ISOLATION_SERIALIZABLE;

		this.calls.deliver("a", (attempt) -> {
			assertThat(this.threads.submit(() -> this.calls.deliverBatch(this::book, "b", "c")))
				.succeedsWithin(Duration.ofMinutes(1));
			book("a");
		});

		assertThat(booked()).containsExactly("a", "b", "c");
	}

	@Test
	void handlerOnPostgresKeepsItsPlannerAndMayChangeItsSchema() {
		open("postgresql");

		this.calls.deliver("a", (attempt) -> {
			assertThat(this.jdbc.queryForObject("SHOW enable_seqscan", String.class)).isEqualTo("on");
			this.jdbc.execute("SET LOCAL search_path = nowhere");
		});

		this.calls.deliverBatch(
				(key) -> assertThat(this.jdbc.queryForObject("SHOW enable_seqscan", String.class)).isEqualTo("on"), "b",
				"c");

		assertThat(ids()).hasSize(3);
	}

	@ParameterizedTest
	@ValueSource(strings = { "SET LOCAL ROLE ", "SET ROLE " })
	void handlerOnPostgresMaySwitchToARoleWithoutGrantsAndKeepsIt(String statement) {
		open("postgresql");
		this.pool.setMaximumPoolSize(1);
		String role = role("postgresql");
		this.jdbc.execute("CREATE ROLE " + role + "; GRANT INSERT ON booking TO " + role);
		List<String> rolesAtCommit = new ArrayList<>();

		for (String keys : List.of("a", "a b c")) {
			this.calls.deliverBatch((key) -> {
				this.jdbc.execute(statement + role);
				book(key);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void beforeCompletion() {
						rolesAtCommit.add(EarlyCommitTests.this.jdbc.queryForObject("SHOW role", String.class));
					}
				});
			}, keys.split(" "));
			assertThat(this.jdbc.queryForObject("SHOW role", String.class))
				.isEqualTo(statement.contains("LOCAL") ? "none" : role);
			this.jdbc.execute("RESET ROLE");
		}

		assertThat(booked()).containsExactly("a", "b", "c");
		assertThat(ids()).hasSize(3);
		assertThat(rolesAtCommit).containsExactly(role, role, role);
	}

	@ParameterizedTest
	@CsvSource({ "postgresql, SET TRANSACTION READ ONLY", "postgresql, SET LOCAL SESSION AUTHORIZATION pg_monitor",
			"mysql, read-only" })
	void idsPrecedeAHandlerAfterWhichTheInboxCannotWrite(String product, String change) {
		open(product);
		Consumer<Object> handler = (key) -> {
			book(key);
			if (key.equals("a") || key.equals("c")) {
				this.jdbc.execute((Connection connection) -> {
					if (change.equals("read-only")) {
						connection.setReadOnly(true);
						return true;
					}
					return connection.createStatement().execute(change);
				});
			}
		};

		assertThatExceptionOfType(RecoverableDataAccessException.class)
			.isThrownBy(() -> this.calls.deliverBatch(handler, "a"));
		this.calls.deliverBatch(handler, "a");
		this.calls.deliverBatch(handler, "a", "b", "c");

		assertThat(booked()).containsExactly("a", "b", "c");
		assertThat(ids()).hasSize(3);
		assertThat(this.calls.results).containsExactly("undone", "duplicate a");
	}

	@Test
	void idsThatPrecedeTheHandlerLoseNoRecord() {
		open("postgresql");
		assertThatExceptionOfType(RecoverableDataAccessException.class)
			.isThrownBy(() -> this.calls.deliver("a", (attempt) -> this.jdbc.execute("SET TRANSACTION READ ONLY")));

		failAfter(() -> book("rolled back"));
		failAfter(this::commit);
		this.calls.deliver("a", (attempt) -> book("again"));
		this.calls.deliver("b", (attempt) -> this.jdbc.execute("ROLLBACK"));

		assertThat(booked()).isEmpty();
		assertThat(this.calls.results).containsExactly("failed a", "failed b");
	}

	@Test
	void tableThatKeepsDeletedRowsFailsStartup() {
		open("postgresql");
		this.jdbc.execute("CREATE RULE keep AS ON DELETE TO kafka_queue_inbox DO INSTEAD NOTHING");

		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> prepared(this.pool))
			.withMessageContaining("rule or trigger that keeps rows");
	}

	@Test
	void viewOnPostgresWorks() {
		open("postgresql");
		this.jdbc
			.execute("ALTER TABLE kafka_queue_inbox RENAME TO ids; CREATE VIEW kafka_queue_inbox AS SELECT * FROM ids");
		InboxCalls restarted = instance(this.pool);

		restarted.deliverBatch(this::book, "a");
		restarted.deliverBatch(this::book, "a", "b");

		assertThat(booked()).containsExactly("a", "b");
		assertThat(ids()).hasSize(2);
	}

	@OnEachDatabase
	void noHandlerRunsWithoutTheGrantOfDelete(String product) {
		open(product);
		DataSource limited = withoutDelete(product);
		String grant = "GRANT DELETE ON kafka_queue_inbox TO " + role(product);
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> prepared(limited))
			.withMessageContaining("GRANT DELETE");
		this.jdbc.execute(grant);
		InboxCalls clerk = instance(limited);
		clerk.deliverBatch(this::book, "a");

		this.jdbc.execute("REVOKE DELETE ON kafka_queue_inbox FROM " + role(product));
		assertThatExceptionOfType(CannotCreateTransactionException.class)
			.isThrownBy(() -> clerk.deliverBatch(this::book, "b"))
			.withMessageContaining("DELETE ON");
		assertThat(booked()).containsExactly("a");
		this.jdbc.execute(grant);
		clerk.deliverBatch(this::book, "a", "b");

		assertThat(booked()).containsExactly("a", "b");
		assertThat(ids()).hasSize(2);
	}

	private void open(String product) {
		this.pool.setJdbcUrl(Database.of(product));
		this.pool.setMinimumIdle(0);
		this.outside = new JdbcTemplate(new DelegatingDataSource(this.pool));
		Database.run("io/queuestarter/inbox/schema-" + product + ".sql", this.pool);
		this.jdbc.execute("CREATE TABLE booking (name VARCHAR(20))");
		this.jdbc.execute("CREATE TABLE event (id INT)");
		this.calls = instance(this.pool);
	}

	private DataSource withoutDelete(String product) {
		this.jdbc.execute("CREATE USER " + role(product) + (product.equals("h2") ? " PASSWORD ''" : ""));
		Stream.of("kafka_queue_inbox", "booking")
			.forEach((table) -> this.jdbc.execute("GRANT SELECT, INSERT ON " + table + " TO " + role(product)));
		return new DriverManagerDataSource(this.pool.getJdbcUrl().split("[;?]")[0], role(product).split("@")[0], "");
	}

	private String role(String product) {
		return "u" + Integer.toHexString(this.pool.getJdbcUrl().hashCode())
				+ (product.startsWith("m") ? "@localhost" : "");
	}

	private static JdbcInbox prepared(DataSource database) {
		JdbcInbox inbox = new JdbcInbox(database);
		inbox.prepare(new ArrayList<>()::add, () -> new JdbcTransactionManager(database));
		return inbox;
	}

	private static InboxCalls instance(DataSource database) {
		return new InboxCalls(prepared(database), new JdbcTransactionManager(database));
	}

	private void failAfter(Runnable work) {
		assertThatIllegalStateException().isThrownBy(() -> this.calls.deliver("a", (attempt) -> {
			work.run();
			throw new IllegalStateException("Declined");
		}));
	}

	private void commit() {
		this.jdbc.execute((Connection connection) -> {
			connection.commit();
			return null;
		});
	}

	private void book(Object name) {
		this.jdbc.update("INSERT INTO booking VALUES (?)", name);
	}

	private List<String> booked() {
		return this.outside.queryForList("SELECT name FROM booking ORDER BY name", String.class);
	}

	private List<String> ids() {
		return this.outside.queryForList("SELECT id FROM kafka_queue_inbox", String.class);
	}

	@ParameterizedTest
	@ValueSource(strings = { "h2", "postgresql", "mariadb", "mysql" })
	@Retention(RetentionPolicy.RUNTIME)
	@interface OnEachDatabase {

	}

}
