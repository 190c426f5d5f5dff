package io.queuestarter.internal.spring.outbox;

import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;

import io.queuestarter.QueueConfigurationException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** How the table is found, created and checked. */
class OutboxTableTests {

	private static final String NAME = "\"PUBLIC\".kafka_queue_outbox";

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final OutboxTable table = new OutboxTable(this.database, "shop");

	@Test
	void missingTableIsCreatedOnlyAtStartup() {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> this.table.schema())
			.withMessageContaining(TableRows.SCRIPT);
		assertThat(prepare(true)).isTrue();
		assertThat(this.table.check().table()).isEqualTo(NAME);
		assertThat(this.database.openConnections()).isZero();
	}

	@Test
	void scriptMayFailOnlyIfAnotherInstanceHasCreatedTheTable() {
		assertThatExceptionOfType(BadSqlGrammarException.class)
			.isThrownBy(() -> this.table.prepare(this.database.jdbc::execute, false));
		this.table.prepare((script) -> {
			this.database.run(script);
			this.database.jdbc.execute("CREATE TABLE kafka_queue_outbox (id INT)");
		}, true);
		assertThat(this.table.name()).isEqualTo(NAME);
	}

	@Test
	void startupNeedsTheDatabaseOnlyToCreateTheTable() {
		this.database.failNext("connect", new SQLException("Down"));
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> prepare(true));
		this.database.failNext("connect", new SQLException("Down"));
		assertThat(prepare(false)).isFalse();

		this.database.run(TableRows.SCRIPT);
		assertThat(this.table.schemaForCaller().table()).isEqualTo(NAME);
	}

	@Test
	void lockConflictDoesNotFailStartup() {
		this.database.failNext("DELETE", new SQLException("Deadlock", "40001"));
		assertThat(prepare(true)).isFalse();
	}

	@Test
	void dataSourceThatNeedsATenantFailsStartup() {
		this.database.failNext("connect", new IllegalStateException("No tenant"));
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> prepare(false))
			.withMessageContaining("default target");
	}

	@Test
	void tableWhoseRowsCannotBeDeletedFailsStartup() {
		this.database.failNext("DELETE", new SQLException("Denied", "42501"));
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> prepare(false))
			.withMessageContaining("GRANT DELETE");
	}

	@Test
	void interruptedCallerFailsAndKeepsItsFlag() {
		this.database.run(TableRows.SCRIPT);
		CountDownLatch answer = new CountDownLatch(1);
		this.database.beforeNext("connect", () -> answer.await(10, TimeUnit.SECONDS));
		Thread.currentThread().interrupt();
		Throwable error = catchThrowable(this.table::schemaForCaller);
		answer.countDown();
		assertThat(Thread.interrupted()).isTrue();
		assertThat(error).hasCauseInstanceOf(InterruptedException.class);
		assertThat(this.table.name()).isEqualTo(NAME);
	}

	private boolean prepare(boolean mustCreate) {
		return this.table.prepare(this.database::run, mustCreate);
	}

}
