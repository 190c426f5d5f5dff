package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchException;

/**
 * Transactions on PostgreSQL that do less than their handler believes.
 */
@Tag("slow")
class InboxTransactionTests {

	private final String topic = Broker.newTopic("transactions", 1);

	@ParameterizedTest
	@CsvSource({ "record, false", "none, false", "record, true", "none, true" })
	@Variant(of = "droppedConnectionIsAnOutageAlthoughTheRollbackFailsToo")
	void caughtErrorOfAStatementFailsTheAttempt(String inbox, boolean isBatch) {
		send("catches", 20);
		try (QueueApp app = app(isBatch ? Batches.class : Payments.class).with("inbox", inbox).start()) {
			awaitCommitted(20);

			assertThat(app.bean(Account.class).balance()).isOne();
			assertThat(messages()).hasSize(19).allMatch((message) -> message.contains("ON CONFLICT DO NOTHING"));
		}
	}

	@Test
	void handlerThatRollsItsOwnTransactionBackHasFailed() {
		send("rolls back", 1);
		send("catches at a savepoint", 3);
		try (QueueApp app = app(Payments.class).with("inbox", "none").start()) {
			awaitCommitted(4);

			assertThat(app.bean(Account.class).balance()).isEqualTo(3);
			assertThat(messages()).singleElement().asString().contains("rollback-only");
		}
	}

	@Test
	@Variant(of = "isolationOfTheHandlerKeepsAllUpdates")
	void stricterIsolationOfABeanFailsAndNamesTheFix() {
		Stream.of("serializable", "serializable and caught", "template", "read committed")
			.forEach((kind) -> send(kind, 1));
		try (QueueApp app = app(Payments.class).start()) {
			awaitCommitted(4);

			assertThat(app.bean(Account.class).balance()).isOne();
			assertThat(messages()).hasSize(3)
				.allMatch((message) -> message.contains("@Transactional(isolation = Isolation.SERIALIZABLE)"));

			new TransactionTemplate(app.bean(PlatformTransactionManager.class))
				.executeWithoutResult((outsideOfQueues) -> app.bean(Account.class).addSerializably());
			assertThat(app.bean(Account.class).balance()).isEqualTo(2);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "record", "none" })
	void droppedConnectionIsAnOutageAlthoughTheRollbackFailsToo(String inbox) {
		send("loses its connection", 1);
		try (QueueApp app = app(Payments.class).with("inbox", inbox).start()) {
			awaitCommitted(1);

			assertThat(app.bean(Account.class).balance()).isOne();
		}
	}

	@Test
	@Variant(of = "IsolationGuardTests#beansAreGuardedOnceAQueueHasAnInbox")
	void stricterIsolationOfARepositoryFails() {
		send("serializable", 1);
		try (QueueApp app = app(Repositories.class, Payments.class).start()) {
			awaitCommitted(1);

			assertThat(app.bean(Account.class).balance()).isZero();
		}
	}

	@Test
	void isolationOfTheHandlerKeepsAllUpdates() {
		send("serializable", 40);
		try (QueueApp app = app(Serial.class).start()) {
			awaitCommitted(40);

			assertThat(app.bean(Account.class).balance()).isEqualTo(40);
		}
	}

	private QueueApp.Builder app(Class<?> handler) {
		return app(Transactions.class, handler);
	}

	private QueueApp.Builder app(Class<?> account, Class<?> handler) {
		return QueueApp.of(Database.Beans.class, account, handler)
			.with("topic", this.topic)
			.with("url", Database.postgres())
			.with("kafka-queue.inbox.initialize-schema", "always");
	}

	private void send(String kind, int count) {
		IntStream.range(0, count).forEach((number) -> Broker.send(this.topic, null, kind));
	}

	private void awaitCommitted(int count) {
		QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == count);
	}

	private List<String> messages() {
		return Broker.letters(this.topic + "-dlq").stream().map((letter) -> DeadLetter.of(letter).message()).toList();
	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement
	@Import(Account.class)
	static class Transactions {

	}

	static class Account {

		private final JdbcTemplate jdbc;

		private final TransactionTemplate strict;

		private final AtomicInteger disconnections = new AtomicInteger();

		Account(JdbcTemplate jdbc, PlatformTransactionManager manager) {
			this.jdbc = jdbc;
			this.strict = new TransactionTemplate(manager);
			this.strict.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
			jdbc.execute("CREATE TABLE account AS SELECT 0 AS balance; CREATE TABLE customer (id INT PRIMARY KEY)");
		}

		int balance() {
			return this.jdbc.queryForObject("SELECT balance FROM account", Integer.class);
		}

		@Transactional(isolation = Isolation.READ_COMMITTED)
		void add() {
			this.jdbc.update("UPDATE account SET balance = balance + 1");
		}

		@Transactional(isolation = Isolation.SERIALIZABLE)
		void addSerializably() {
			this.jdbc.update("UPDATE account SET balance = ?", balance() + 1);
		}

		void disconnectFourTimes() {
			if (this.disconnections.incrementAndGet() <= 4) {
				this.jdbc.execute("SELECT pg_terminate_backend(pg_backend_pid())");
			}
		}

		void addByTemplate() {
			this.strict.executeWithoutResult((transaction) -> addSerializably());
		}

		void register() {
			this.jdbc.update("INSERT INTO customer VALUES (1)");
		}

		@Transactional(propagation = Propagation.NESTED)
		void registerAtASavepoint() {
			register();
		}

	}

	static class Payments {

		private final Account account;

		Payments(Account account) {
			this.account = account;
		}

		@Transactional
		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "${inbox:record}")
		void pay(String kind) {
			this.account.add();
			switch (kind) {
				case "catches" -> catchException(this.account::register);
				case "catches at a savepoint" -> catchException(this.account::registerAtASavepoint);
				case "rolls back" -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
				case "serializable" -> this.account.addSerializably();
				case "serializable and caught" -> catchException(this.account::addSerializably);
				case "loses its connection" -> this.account.disconnectFourTimes();
				case "template" -> this.account.addByTemplate();
				default -> assertThat(kind).isEqualTo("read committed");
			}
		}

	}

	static class Batches {

		private final Payments payments;

		Batches(Account account) {
			this.payments = new Payments(account);
		}

		@Transactional
		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "${inbox}", batchSize = "2")
		void pay(List<String> kinds) {
			kinds.forEach(this.payments::pay);
		}

	}

	/**
	 * As Spring Data creates a repository: a proxy with an interceptor that is no bean.
	 */
	static class Repositories {

		@Bean
		static Account account(JdbcTemplate jdbc, PlatformTransactionManager manager) {
			ProxyFactory proxies = new ProxyFactory(new Account(jdbc, manager));
			proxies.addAdvice(new TransactionInterceptor((TransactionManager) manager,
					new AnnotationTransactionAttributeSource(false)));
			return (Account) proxies.getProxy();
		}

	}

	static class Serial {

		private final Account account;

		Serial(Account account) {
			this.account = account;
		}

		@Transactional(isolation = Isolation.SERIALIZABLE)
		@QueueListener(topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String kind) {
			this.account.addSerializably();
		}

	}

}
