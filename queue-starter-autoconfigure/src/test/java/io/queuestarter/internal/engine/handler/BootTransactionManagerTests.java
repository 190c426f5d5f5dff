package io.queuestarter.internal.engine.handler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Spring Boot gives its transaction manager each bean that is a
 * {@link TransactionExecutionListener}, and the {@link TransactionGuard} is one.
 */
class BootTransactionManagerTests {

	private static final DataSource DATABASE = new DriverManagerDataSource(Database.h2());

	private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);

	@Test
	void refusedSendRollsBackTheDebitAndOtherListenersStay() {
		JDBC.execute("CREATE TABLE debit (cents INT)");
		Commits commits = new Commits();

		try (QueueSimulator queues = QueueSimulator.of(new Transactions(), commits, new Billing())) {
			assertThat(queues.send("billing", "trip").awaitProcessed().attempts()).isEqualTo(2);
		}

		assertThat(JDBC.queryForObject("SELECT COUNT(*) FROM debit", Integer.class)).isOne();
		assertThat(commits.count).hasValue(1);
	}

	@Configuration(proxyBeanMethods = false)
	static class Transactions {

		/** As Spring Boot does it, whose classes for that differ between 3 and 4. */
		@Bean
		JdbcTransactionManager transactionManager(ObjectProvider<TransactionExecutionListener> listeners) {
			JdbcTransactionManager manager = new JdbcTransactionManager(DATABASE);
			listeners.orderedStream().forEach(manager::addListener);
			return manager;
		}

	}

	static class Commits implements TransactionExecutionListener {

		private final AtomicInteger count = new AtomicInteger();

		@Override
		public void afterCommit(TransactionExecution transaction, Throwable failure) {
			this.count.incrementAndGet();
		}

	}

	static class Billing {

		@Autowired
		private PlatformTransactionManager manager;

		private CompletableFuture<String> answer = CompletableFuture.failedFuture(new RecordTooLargeException("large"));

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(String trip) {
			new TransactionTemplate(this.manager).executeWithoutResult((transaction) -> {
				JDBC.update("INSERT INTO debit VALUES (100)");
				CallSends.track("The send", () -> this.answer);
				this.answer = CompletableFuture.completedFuture("stored");
			});
		}

	}

}
