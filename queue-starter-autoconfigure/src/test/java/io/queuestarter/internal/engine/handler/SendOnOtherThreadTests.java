package io.queuestarter.internal.engine.handler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import javax.sql.DataSource;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.SendingCoroutine;
import io.queuestarter.internal.engine.delivery.attempt.CallSends;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Database;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An {@code @Async} handler and a coroutine send without waiting. Kafka refuses the first
 * send of each test.
 */
class SendOnOtherThreadTests {

	private static final DataSource DATABASE = new DriverManagerDataSource(Database.h2());

	private static final JdbcTemplate JDBC = new JdbcTemplate(DATABASE);

	private static final JdbcTransactionManager MANAGER = new JdbcTransactionManager(DATABASE);

	private static QueueSimulator queues;

	private static Runnable work;

	private static String threadName;

	private static String sendingThread;

	@BeforeAll
	static void start() {
		JDBC.execute("CREATE TABLE debit (cents INT)");
		queues = QueueSimulator.of(new Application(), MANAGER, new Billing(),
				new SendingCoroutine(SendOnOtherThreadTests::runOnOtherThread, () -> work.run()));
	}

	@AfterAll
	static void stop() {
		queues.close();
	}

	@BeforeEach
	void clear() {
		JDBC.update("DELETE FROM debit");
		threadName = "executor";
		sendingThread = null;
	}

	@ParameterizedTest
	@ValueSource(strings = { "async", "coroutine" })
	void refusedSendFailsTheAttempt(String queue) {
		work = SendOnOtherThreadTests::send;

		assertThat(queues.send(queue, "trip").awaitProcessed().attempts()).isEqualTo(2);
		assertThat(sendingThread).startsWith("executor");
	}

	@ParameterizedTest
	@ValueSource(strings = { "async", "coroutine" })
	void handlerThatWatchesTheSendDecidesItself(String queue) {
		work = () -> send().exceptionally(String::valueOf);

		assertThat(queues.send(queue, "trip").awaitProcessed().attempts()).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "async", "transactional", "coroutine" })
	void refusedSendRollsTheDebitBack(String queue) {
		work = () -> debit(SendOnOtherThreadTests::send);

		assertThat(queues.send(queue, "trip").awaitProcessed().attempts()).isEqualTo(2);
		assertThat(debits()).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "async", "coroutine" })
	void refusedSendAfterTheCommitRepeatsNoDebit(String queue) {
		work = () -> {
			debit(() -> {
			});
			send();
		};

		assertPartlyCommitted(queue);
	}

	/** A coroutine goes on there after it has awaited a send. */
	@Test
	void commitOnTheThreadOfTheProducerWaitsForNoAnswer() {
		threadName = KafkaProducer.NETWORK_THREAD_PREFIX + " | producer-1";
		work = () -> {
			CompletableFuture<String> answer = new CompletableFuture<>();
			debit(() -> CallSends.track("The send", () -> answer));
			answer.completeExceptionally(new RecordTooLargeException("large"));
		};

		assertPartlyCommitted("coroutine");
	}

	private static void assertPartlyCommitted(String queue) {
		assertThat(queues.send(queue, "trip").awaitDeadLettered().exception())
			.isEqualTo(QueuePartialCommitException.class.getName());
		assertThat(debits()).isOne();
	}

	private static CompletableFuture<String> send() {
		boolean isFirst = sendingThread == null;
		sendingThread = Thread.currentThread().getName();
		return CallSends.track("The send",
				() -> isFirst ? CompletableFuture.failedFuture(new RecordTooLargeException("large"))
						: CompletableFuture.completedFuture("stored"));
	}

	private static void debit(Runnable alsoInTransaction) {
		new TransactionTemplate(MANAGER).executeWithoutResult((transaction) -> {
			JDBC.update("INSERT INTO debit VALUES (100)");
			alsoInTransaction.run();
		});
	}

	private static int debits() {
		return JDBC.queryForObject("SELECT COUNT(*) FROM debit", Integer.class);
	}

	/** Waits for the task, because the simulated time would not. */
	private static void runOnOtherThread(Runnable task) {
		CompletableFuture.runAsync(task, (same) -> new Thread(same, threadName).start()).join();
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAsync
	@EnableTransactionManagement
	static class Application {

		@Bean
		Executor other() {
			return SendOnOtherThreadTests::runOnOtherThread;
		}

	}

	static class Billing {

		@Async("other")
		@QueueListener(id = "async", topics = "async", groupId = "g")
		CompletableFuture<String> charge(String trip) {
			work.run();
			return CompletableFuture.completedFuture(trip);
		}

		@Async("other")
		@Transactional
		@QueueListener(id = "transactional", topics = "transactional", groupId = "g")
		CompletableFuture<String> chargeInTransaction(String trip) {
			return charge(trip);
		}

	}

}
