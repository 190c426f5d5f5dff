package io.queuestarter.internal.engine.handler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A handler debits, and sends from a callback of its transaction or of another send.
 */
class SendCallbackTests {

	private static final DataSource DATABASE = new DriverManagerDataSource(Database.h2());

	private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);

	private static final JdbcTransactionManager MANAGER = new JdbcTransactionManager(DATABASE);

	private static final Billing BILLING = new Billing();

	private static QueueSimulator queues;

	@BeforeAll
	static void start() {
		JDBC.execute("CREATE TABLE debit (cents INT)");
		queues = QueueSimulator.of(new Transactions(), MANAGER, BILLING);
	}

	@AfterAll
	static void stop() {
		queues.close();
	}

	@BeforeEach
	void clear() {
		JDBC.update("DELETE FROM debit");
	}

	@Test
	void eventListenerThatDiesOfItsJoinedSendCausesADeadLetter() {
		BILLING.afterCommit(() -> refusedSend().join());

		assertThat(queues.send("billing", "trip").awaitDeadLettered().exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(debits()).isOne();
	}

	@Test
	void eventListenerThatCatchesTheFailureDecidesItself() {
		BILLING.afterCommit(() -> assertThatExceptionOfType(CompletionException.class).isThrownBy(refusedSend()::join));

		assertThat(queues.send("billing", "trip").awaitProcessed().attempts()).isOne();
	}

	@Test
	void otherExceptionsOfAnEventListenerAreOnlyLogged() {
		BILLING.afterCommit(() -> {
			refusedSend().exceptionally(String::valueOf);
			throw new IllegalStateException("No mail server");
		});

		assertThat(queues.send("billing", "trip").awaitProcessed().attempts()).isOne();
	}

	/** As with a missing topic, where the producer waits longer than the timeout. */
	@Test
	void sendThatBlocksAfterTheCommitCausesADeadLetterBeforeTheTimeout() {
		BILLING.afterCommit(() -> CallSends.track("The send", () -> {
			await().pollInSameThread().until(BILLING.attempt::isDecided);
			return CompletableFuture.completedFuture("late");
		}));

		assertThat(queues.send("quick", "trip").awaitDeadLettered().exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(BILLING.wasDecidedInTheCall).isTrue();
		assertThat(debits()).isOne();
	}

	@Test
	void refusedSendInTheCallbackOfAnotherRollsBack() {
		BILLING.inTransaction = () -> {
			BILLING.inTransaction = () -> {
			};
			CountDownLatch committed = new CountDownLatch(1);
			BILLING.events.publishEvent(new Debited(committed::countDown));
			CompletableFuture<String> answer = new CompletableFuture<>();
			CallSends.track("The send", () -> answer).thenRun(() -> {
				giveTheCommitAChance(committed);
				refusedSend();
			});
			answer.completeOnTimeout("stored", 20, TimeUnit.MILLISECONDS);
		};

		assertThat(queues.send("billing", "trip").awaitProcessed().attempts()).isEqualTo(2);
		assertThat(debits()).isOne();
	}

	private static void giveTheCommitAChance(CountDownLatch committed) {
		try {
			committed.await(100, TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static CompletableFuture<String> refusedSend() {
		return CallSends.track("The send", () -> CompletableFuture.failedFuture(new RecordTooLargeException("large")));
	}

	private static int debits() {
		return JDBC.queryForObject("SELECT COUNT(*) FROM debit", Integer.class);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement
	static class Transactions {

	}

	record Debited(Runnable reaction) {
	}

	static class Billing {

		@Autowired
		ApplicationEventPublisher events;

		Runnable inTransaction;

		Attempt attempt;

		boolean wasDecidedInTheCall;

		void afterCommit(Runnable reaction) {
			this.inTransaction = () -> this.events.publishEvent(new Debited(reaction));
		}

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(String trip) {
			new TransactionTemplate(MANAGER).executeWithoutResult((transaction) -> {
				JDBC.update("INSERT INTO debit VALUES (100)");
				this.inTransaction.run();
			});
		}

		/** The wait for a send takes real time. */
		@QueueListener(id = "quick", topics = "quick", groupId = "billing", timeout = "100ms")
		void chargeQuickly(String trip, QueueContext context) {
			this.attempt = (Attempt) context;
			charge(trip);
			this.wasDecidedInTheCall = this.attempt.isDecided();
		}

		@TransactionalEventListener
		void debited(Debited event) {
			event.reaction().run();
		}

	}

}
