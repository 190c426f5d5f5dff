package io.queuestarter.internal.spring.outbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What a session changes on a borrowed connection, and how it returns it. */
class OutboxSessionTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(7);

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	@Test
	void connectionGetsItsSettingsBackAndAFailedTransactionIsRolledBack() throws SQLException {
		this.database.jdbc.execute("CREATE TABLE work (id INT)");
		Connection connection = this.database.getConnection();
		connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
		try (OutboxSession session = open(connection)) {
			assertThat(settingsOf(connection)).containsExactly(false, Connection.TRANSACTION_READ_COMMITTED, 7_000);
			session.inTransaction((own) -> own.jdbc().update("INSERT INTO work VALUES (1)"));
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> session
				.inTransaction((own) -> own.jdbc().update("INSERT INTO work VALUES (2)") + own.queryNumber("no SQL")));
		}
		assertThat(settingsOf(connection)).containsExactly(true, Connection.TRANSACTION_SERIALIZABLE, 0);
		assertThat(this.database.jdbc.queryForList("SELECT id FROM work", Integer.class)).containsExactly(1);
	}

	@Test
	void transactionOnMySqlReadsCommittedRowsAndEndsAfterTenIdleSeconds() throws SQLException {
		this.database.metadata.put("getDatabaseProductName", "MySQL");
		Connection connection = this.database.getConnection();
		connection.setAutoCommit(false);
		JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
		try (OutboxSession session = open(connection)) {
			session.inTransaction(OutboxSession::now);
			assertThat(jdbc.queryForObject("SELECT @timeouts", String.class)).isEqualTo("10 10 10");
		}
		assertThat(this.database.calls).containsSubsequence("commit", "SET TRANSACTION ISOLATION LEVEL READ COMMITTED",
				"START TRANSACTION", "commit");
		assertThat(jdbc.queryForObject("SELECT @timeouts", String.class)).isEqualTo("28800 30 60");
		assertThat(connection.getAutoCommit()).isFalse();
	}

	@Test
	void lazyRouterSeesATransactionSoThatItChoosesNoReplica() {
		AtomicBoolean hasTransaction = new AtomicBoolean();
		this.database.beforeNext("getAutoCommit",
				() -> hasTransaction.set(TransactionSynchronizationManager.isActualTransactionActive()));
		OutboxSession.open(this.database, TIMEOUT).close();
		assertThat(hasTransaction).isTrue();
		assertThat(TransactionSynchronizationManager.isActualTransactionActive()).isFalse();
	}

	@Test
	void connectionThatCannotBeConfiguredIsReturned() {
		this.database.failNext("setAutoCommit", new SQLException("Broken"));
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> OutboxSession.open(this.database, TIMEOUT));
		assertThat(this.database.openConnections()).isZero();
	}

	@Test
	void connectionThatCannotBeResetIsDiscarded() {
		OutboxSession session = OutboxSession.open(this.database, TIMEOUT);
		this.database.failNext("setAutoCommit", new SQLException("Broken"));
		session.close();
		assertThat(this.database.calls).endsWith("abort", "close");
	}

	@AfterEach
	void leaveNoTransactionOnTheThread() {
		TransactionSynchronizationManager.clear();
	}

	private static OutboxSession open(Connection connection) {
		return OutboxSession.open(new SingleConnectionDataSource(connection, true), TIMEOUT);
	}

	private static List<Object> settingsOf(Connection connection) throws SQLException {
		return List.of(connection.getAutoCommit(), connection.getTransactionIsolation(),
				connection.getNetworkTimeout());
	}

}
