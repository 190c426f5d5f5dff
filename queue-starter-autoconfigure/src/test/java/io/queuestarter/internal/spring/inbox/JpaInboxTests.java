package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import javax.sql.DataSource;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.hibernate.jpa.HibernatePersistenceProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.DefaultJpaDialect;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * An inbox and an outbox in the transactions of JPA.
 */
@Tag("slow")
class JpaInboxTests {

	@Test
	void entityAndInboxAreCommittedTogether() {
		String topic = Broker.newTopic("payments", 1);
		Broker.send(topic, null, "fails once");
		Broker.send(topic, null, "succeeds");
		String url = Database.h2();

		for (int time = 0; time < 2; time++) {
			try (QueueApp app = QueueApp.of(Jpa.class, Payments.class).with("topic", topic).with("url", url).start()) {
				QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2);

				JdbcTemplate jdbc = new JdbcTemplate(app.bean(DataSource.class));
				assertThat(jdbc.queryForList("SELECT name FROM Payment", String.class))
					.containsExactlyInAnyOrder("fails once", "succeeds");
				assertThat(app.bean(Payments.class).calls).hasValue((time == 0) ? 3 : 0);
			}
			Broker.await(Broker.admin().deleteConsumerGroups(List.of(topic)).all());
		}
	}

	@Test
	void entityAndOutboxAreCommittedTogether() {
		String topic = Broker.newTopic("payments", 1);
		try (QueueApp app = QueueApp.of(Jpa.class)
			.with("url", Database.h2())
			.with("kafka-queue.outbox.enabled", "true")
			.start()) {
			Consumer<String> pay = (text) -> new TransactionTemplate(app.bean(JpaTransactionManager.class))
				.executeWithoutResult((status) -> {
					app.bean(QueueOutbox.class).send(topic, "key", text);
					Payment payment = new Payment();
					payment.name = text.substring(0, 1);
					SharedEntityManagerCreator.createSharedEntityManager(app.bean(EntityManagerFactory.class))
						.persist(payment);
				});

			pay.accept("1");
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> pay.accept("1 again"));
			pay.accept("2");

			QueueApp.eventually()
				.untilAsserted(() -> assertThat(Broker.records(topic)).map(ConsumerRecord::value)
					.containsExactly(Broker.bytes("1"), Broker.bytes("2")));
		}
	}

	@Test
	@Variant(of = "besideASafeManagerTheOutboxRefusesOnlyTheOtherTransactions")
	void withoutAVendorAdapterStartupFails() {
		QueueApp.Builder inbox = QueueApp.of(Jpa.class, Payments.class).with("topic", Broker.newTopic("payments", 1));
		QueueApp.Builder outbox = QueueApp.of(Jpa.class).with("kafka-queue.outbox.enabled", "true");

		assertThat(List.of(inbox, outbox)).allSatisfy(
				(app) -> assertThatException().isThrownBy(app.with("url", Database.h2()).with("adapter", false)::start)
					.withStackTraceContaining("would write its rows outside of the application's transactions"));
	}

	@Test
	void besideASafeManagerTheOutboxRefusesOnlyTheOtherTransactions() {
		String topic = Broker.newTopic("payments", 1);
		try (QueueApp app = QueueApp.of(Jpa.class)
			.prepare((context) -> context.registerBean(JdbcTransactionManager.class,
					() -> new JdbcTransactionManager(context.getBean(DataSource.class))))
			.with("url", Database.h2())
			.with("adapter", false)
			.with("kafka-queue.outbox.enabled", "true")
			.start()) {
			QueueOutbox outbox = app.bean(QueueOutbox.class);

			assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(() -> new TransactionTemplate(app.bean(JpaTransactionManager.class))
					.executeWithoutResult((status) -> outbox.send(topic, "key", "refused")))
				.withMessageContaining("setJpaVendorAdapter");
			new TransactionTemplate(app.bean(JdbcTransactionManager.class))
				.executeWithoutResult((status) -> outbox.send(topic, "key", "sent"));

			QueueApp.eventually()
				.untilAsserted(() -> assertThat(Broker.records(topic)).map(ConsumerRecord::value)
					.containsExactly(Broker.bytes("sent")));
		}
	}

	@Test
	void inboxThatCouldNotCheckAtStartupPausesItsQueue() {
		String topic = Broker.newTopic("payments", 1);
		try (QueueApp app = QueueApp.of(Jpa.class, Payments.class)
			.with("topic", topic)
			.with("url", Database.h2())
			.start()) {
			// As if startup had found no database to check.
			app.bean(JpaTransactionManager.class).setJpaDialect(new DefaultJpaDialect());

			Broker.sendNumbers(topic, 1, 60);

			Queue queue = app.queue("payments");
			QueueApp.eventually().until(queue.figures()::isPausedByOutage);
			assertThat(queue.figures().circuitStates().get(0).reason()).contains("CannotCreateTransactionException");
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
			assertThat(app.bean(Payments.class).calls).hasValue(0);
			assertThat(new JdbcTemplate(app.bean(DataSource.class))
				.queryForList("SELECT id FROM kafka_queue_inbox WHERE id NOT LIKE 'keep%'")).isEmpty();
		}
	}

	@Configuration(proxyBeanMethods = false)
	static class Jpa {

		@Bean
		DataSource dataSource(@Value("${url}") String url) {
			return new DriverManagerDataSource(url);
		}

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database,
				@Value("${adapter:true}") boolean hasAdapter) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(database);
			if (hasAdapter) {
				factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			}
			else {
				factory.setPersistenceProvider(new HibernatePersistenceProvider());
			}
			factory.setPackagesToScan(getClass().getPackageName());
			factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "update"));
			return factory;
		}

		@Bean
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

	}

	@Entity(name = "Payment")
	static class Payment {

		@Id
		String name = "";

	}

	static class Payments {

		final AtomicInteger calls = new AtomicInteger();

		private final EntityManager entities;

		Payments(EntityManagerFactory factory) {
			this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
		}

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", inbox = "record")
		void pay(String name) {
			Payment payment = new Payment();
			payment.name = name;
			this.entities.persist(payment);
			this.entities.flush();
			if (this.calls.incrementAndGet() == 1) {
				throw new IllegalStateException(name);
			}
		}

	}

}
