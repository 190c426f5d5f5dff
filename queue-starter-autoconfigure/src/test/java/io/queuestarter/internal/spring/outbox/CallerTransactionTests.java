package io.queuestarter.internal.spring.outbox;

import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.internal.control.Queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** A call fails unless its row commits with the caller's work, where the relay reads. */
class CallerTransactionTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("PostgreSQL");

	private final TableRows rows = new TableRows(this.database);

	private final DelegatingDataSource router = new DelegatingDataSource(this.database);

	private final OutboxWithoutBroker outbox = new OutboxWithoutBroker(this.router);

	@Test
	void callNeedsAWritableTransactionThatHasNotEnded() {
		assertRefused(this::send, "Call it within @Transactional");
		assertRefused(() -> this.outbox.cancel("name"), "Call it within @Transactional");

		AtomicReference<Throwable> late = new AtomicReference<>();
		this.outbox
			.commit(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCompletion(int status) {
					late.set(catchThrowable(CallerTransactionTests.this::send));
				}

			}));
		assertThat(late.get()).hasMessageContaining("Call it before the commit");

		this.outbox.transactions.setReadOnly(true);
		assertRefused(() -> this.outbox.commit(this::send), "Remove readOnly");
	}

	@Test
	void transactionOnAnotherDataSourceIsRefused() {
		TransactionTemplate elsewhere = new TransactionTemplate(new JdbcTransactionManager(this.database));
		assertRefused(() -> elsewhere.executeWithoutResult((status) -> send()), "not on the DataSource of its table");
	}

	@Test
	void connectionThatCommitsByItselfIsRefused() {
		assertRefused(() -> this.outbox.commit(() -> {
			this.outbox.jdbc.execute("SET AUTOCOMMIT TRUE");
			send();
		}), "would not commit and roll back");
	}

	@Test
	void routeToAnotherDatabaseIsRefusedEvenIfOnlyTheUserDiffers() {
		this.database.metadata.put("getURL", "pooler");
		this.outbox.commit(this::send);
		assertThat(this.outbox.relay()).as("another address of the same database").containsExactly("order");

		try (SimulatedDatabase other = new SimulatedDatabase("PostgreSQL")) {
			other.run(TableRows.SCRIPT);
			other.metadata.putAll(Map.of("getURL", "pooler", "getUserName", "tenant"));
			this.router.setTargetDataSource(other);
			assertRefused(() -> this.outbox.commit(this::send), "only on the default target");
		}
	}

	@Test
	void databaseIsAcceptedAfterAFailoverOnceTheWatchHasReachedIt() {
		try (SimulatedDatabase standby = new SimulatedDatabase("PostgreSQL")) {
			standby.run(TableRows.SCRIPT);
			this.router.setTargetDataSource(standby);
			new OutboxWatch(this.outbox.table, new Queues(), standby.clock, () -> true).countDue();
			this.outbox.commit(this::send);
			assertThat(this.outbox.relay()).containsExactly("order");
		}
	}

	private void send() {
		this.outbox.send("orders", "order");
	}

	private void assertRefused(Runnable call, String fix) {
		assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(call::run)
			.withMessageContaining(fix);
		assertThat(this.rows.left()).isEmpty();
	}

}
