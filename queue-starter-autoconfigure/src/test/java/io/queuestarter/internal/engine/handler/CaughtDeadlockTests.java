package io.queuestarter.internal.engine.handler;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Handlers without an inbox that catch the exception of a statement, and go on.
 */
@Tag("slow")
class CaughtDeadlockTests {

	@ParameterizedTest
	@Cases(value = "mariadb", variants = "mysql")
	void recordRunsAgainAfterADeadlockButNotAfterADuplicateKey(String product) {
		DataSource database = new DriverManagerDataSource(Database.of(product));
		Billing billing = new Billing(database, new JdbcTemplate(database), new JdbcTransactionManager(database),
				new AtomicInteger());
		billing.jdbc.execute("CREATE TABLE step (name VARCHAR(20) PRIMARY KEY)");
		billing.jdbc.execute("CREATE TABLE account (id INT PRIMARY KEY, cents INT)");
		billing.jdbc.update("INSERT INTO account VALUES (-1, 0), (0, 0), (1, 0), (2, 0)");

		try (QueueSimulator queues = QueueSimulator.of(billing.manager, billing)) {
			assertThat(queues.send("billing", "deadlock").awaitProcessed().attempts()).isEqualTo(2);
			assertThat(queues.send("billing", "streamed").awaitProcessed().attempts()).isEqualTo(2);
			assertThat(queues.send("billing", "duplicate").awaitProcessed().attempts()).isOne();
		}

		if (product.equals("mariadb")) {
			assertThat(billing.streamedRows).as("rows before the deadlock").hasPositiveValue();
		}
		assertThat(billing.jdbc.queryForList("SELECT name FROM step", String.class)).containsExactlyInAnyOrder(
				"before deadlock", "after deadlock", "before streamed", "after streamed", "before duplicate",
				"after duplicate");
	}

	record Billing(DataSource database, JdbcTemplate jdbc, JdbcTransactionManager manager, AtomicInteger streamedRows) {

		private static final String LOCK = "UPDATE account SET cents = cents + 1 WHERE id = ?";

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(String trouble, QueueContext context) {
			new TransactionTemplate(this.manager).executeWithoutResult((transaction) -> {
				step("before " + trouble);
				if (trouble.equals("duplicate")) {
					assertThatExceptionOfType(DuplicateKeyException.class).isThrownBy(() -> step("before " + trouble));
				}
				else if (context.attempt() == 1) {
					loseDeadlock(trouble.equals("streamed") ? this::lockWhileReading : () -> this.jdbc.update(LOCK, 2));
				}
				step("after " + trouble);
			});
		}

		private void step(String name) {
			this.jdbc.update("INSERT INTO step VALUES (?)", name);
		}

		/**
		 * The driver returns after the first row, and reports the deadlock in
		 * {@code next}.
		 */
		private void lockWhileReading() {
			JdbcTemplate streaming = new JdbcTemplate(this.database);
			streaming.setFetchSize(1);
			streaming.query("SELECT id, REPEAT('x', 100000) FROM account WHERE id <= 2 ORDER BY id FOR UPDATE",
					(row, number) -> this.streamedRows.incrementAndGet());
		}

		private void loseDeadlock(ThrowingCallable lockSecondAccount) {
			try (Connection connection = this.database.getConnection()) {
				connection.setAutoCommit(false);
				JdbcTemplate rival = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
				// InnoDB rolls back the transaction that has changed fewer rows.
				List.of(3, 4, 5, 6, 7, 8, 9).forEach((id) -> rival.update("INSERT INTO account VALUES (?, 0)", id));
				rival.update(LOCK, 2);
				this.jdbc.update(LOCK, 1);
				CompletableFuture<Integer> crossing = CompletableFuture.supplyAsync(() -> rival.update(LOCK, 1));
				assertThatExceptionOfType(PessimisticLockingFailureException.class).isThrownBy(lockSecondAccount);
				crossing.join();
				connection.rollback();
			}
			catch (SQLException ex) {
				throw new IllegalStateException(ex);
			}
		}

	}

}
