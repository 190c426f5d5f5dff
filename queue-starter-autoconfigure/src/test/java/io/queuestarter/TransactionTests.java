package io.queuestarter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Handlers that book a payment and acknowledge in one transaction. A rollback undoes the
 * booking, so the record must run again. After the commit it must not.
 */
@Tag("broker")
class TransactionTests {

	@ParameterizedTest
	@ValueSource(strings = { "throws", "rolls back", "throws, batch", "rolls back, batch", "throws, synchronized",
			"rolls back, synchronized", "rolls back, synchronized, batch" })
	void recordRunsAgainIfTheTransactionThatAcknowledgedItIsRolledBack(String order) {
		String topic = Broker.newTopic("transactions", 1);
		String bookings = Broker.newTopic("bookings", 1);
		Class<?> handler = order.endsWith("batch") ? BatchHandler.class : Handler.class;

		try (QueueApp app = QueueApp.of(Transactions.class, handler)
			.with("topic", topic)
			.with("bookings", bookings)
			.with("synchronized", order.contains("synchronized"))
			.with("spring.kafka.producer.transaction-id-prefix", topic)
			.start()) {
			Broker.send(topic, null, order);

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(app.bean(Ledger.class).attempts).containsExactly(Map.entry(order, 2));
			assertThat(app.queue("payments").outcomes().acknowledgedCount()).isOne();
			assertThat(app.queue("payments").copyWriter().counts().published()).isZero();
		}
	}

	/*
	 * The handler waits, is interrupted and returns, or throws what Spring commits for.
	 */
	@Test
	void whatAHandlerDidThatTimedOutIsNotCommitted() {
		String topic = Broker.newTopic("transactions", 1);
		String bookings = Broker.newTopic("bookings", 1);

		try (QueueApp app = QueueApp.of(Transactions.class, Handler.class)
			.with("topic", topic)
			.with("bookings", bookings)
			.with("kafka-queue.defaults.timeout", "3s")
			.with("kafka-queue.defaults.retry.initial-interval", "10ms")
			.with("spring.kafka.producer.transaction-id-prefix", topic)
			.start()) {
			Broker.send(topic, null, "hangs");

			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(app.bean(Ledger.class).attempts).containsExactly(Map.entry("hangs", 2));
			assertThat(committed(bookings)).containsExactly("hangs");
		}
	}

	/*
	 * The first record of the batch was handled, and its booking rolled back with that of
	 * the second.
	 */
	@Test
	void recordsOfABatchWhoseTransactionWasRolledBackAreHandledAgain() {
		String topic = Broker.newTopic("transactions", 1);
		String bookings = Broker.newTopic("bookings", 1);
		Broker.send(topic, null, "good");
		Broker.send(topic, null, "bad");

		try (QueueApp app = QueueApp.of(Transactions.class, NamingHandler.class)
			.with("topic", topic)
			.with("bookings", bookings)
			.with("kafka-queue.defaults.retry.initial-interval", "10ms")
			.with("spring.kafka.producer.transaction-id-prefix", topic)
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2);
			assertThat(committed(bookings)).containsExactlyInAnyOrder("good", "bad");
		}
	}

	/** What a consumer gets that reads what was committed. */
	static List<String> committed(String topic) {
		Map<String, Object> settings = Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, Broker.bootstrap(),
				ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
		TopicPartition partition = new TopicPartition(topic, 0);
		List<String> values = new ArrayList<>();
		try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(),
				new StringDeserializer())) {
			consumer.assign(List.of(partition));
			consumer.seekToBeginning(List.of(partition));
			long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
			while (consumer.position(partition) < end) {
				consumer.poll(Duration.ofMillis(100)).forEach((record) -> values.add(record.value()));
			}
		}
		return values;
	}

	@Test
	void failureAfterTheCommitIsLoggedWithTheRecord() {
		String order = "throws afterwards";
		String topic = Broker.newTopic("transactions", 1);

		try (QueueApp app = QueueApp.of(Transactions.class, Handler.class)
			.with("topic", topic)
			.with("bookings", Broker.newTopic("bookings", 1))
			.with("spring.kafka.producer.transaction-id-prefix", topic)
			.start(); LogLines lines = LogLines.of("io.queuestarter", Level.WARN)) {
			Broker.send(topic, null, order);

			QueueApp.eventually().until(() -> !lines.texts(Level.WARN).isEmpty());
			assertThat(lines.texts(Level.WARN)).singleElement()
				.asString()
				.contains(topic + "-0@0", IllegalStateException.class.getName(), "that result still applies");
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(app.bean(Ledger.class).attempts).containsExactly(Map.entry(order, 1));
		}
	}

	@Configuration(proxyBeanMethods = false)
	static class Transactions {

		@Bean
		KafkaTransactionManager<Object, Object> kafkaTransactionManager(ProducerFactory<Object, Object> producers,
				@Value("${synchronized:false}") boolean isSynchronized) {
			KafkaTransactionManager<Object, Object> manager = new KafkaTransactionManager<>(producers);
			if (isSynchronized) {
				manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_ALWAYS);
			}
			return manager;
		}

		@Bean
		Ledger ledger(KafkaTransactionManager<Object, Object> manager, KafkaTemplate<Object, Object> template,
				@Value("${bookings}") String topic) {
			return new Ledger(new TransactionTemplate(manager), template, topic);
		}

	}

	/** Books in a transaction. The first booking of each order goes wrong as it says. */
	static class Ledger {

		final Map<String, Integer> attempts = new ConcurrentHashMap<>();

		private final TransactionTemplate transactions;

		private final KafkaTemplate<Object, Object> template;

		private final String topic;

		Ledger(TransactionTemplate transactions, KafkaTemplate<Object, Object> template, String topic) {
			this.transactions = transactions;
			this.template = template;
			this.topic = topic;
		}

		void book(String order, Acknowledgment acknowledgment) {
			boolean first = this.attempts.merge(order, 1, Integer::sum) == 1;
			this.transactions.executeWithoutResult((transaction) -> {
				this.template.send(this.topic, order);
				acknowledgment.acknowledge();
				if (first) {
					fail(order, transaction);
				}
			});
			if (order.equals("throws afterwards")) {
				throw new IllegalStateException(order);
			}
		}

		private static void hang() {
			try {
				new CountDownLatch(1).await();
			}
			catch (InterruptedException ex) {
				// As an application does that gives up quietly.
			}
		}

		private static void fail(String order, TransactionStatus transaction) {
			if (order.equals("hangs")) {
				hang();
			}
			else if (order.startsWith("rolls back")) {
				transaction.setRollbackOnly();
			}
			else if (!order.equals("throws afterwards")) {
				throw new IllegalStateException(order);
			}
		}

	}

	record Handler(Ledger ledger) {

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}")
		void handle(String order, Acknowledgment acknowledgment) {
			this.ledger.book(order, acknowledgment);
		}

	}

	record BatchHandler(Ledger ledger) {

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}")
		void handle(List<String> orders, Acknowledgment acknowledgment) {
			this.ledger.book(orders.get(0), acknowledgment);
		}

	}

	/** Books all orders in one transaction, and names the one that fails. */
	static class NamingHandler {

		private final TransactionTemplate transactions;

		private final KafkaTemplate<Object, Object> template;

		private final String topic;

		private boolean failed;

		NamingHandler(KafkaTransactionManager<Object, Object> manager, KafkaTemplate<Object, Object> template,
				@Value("${bookings}") String topic) {
			this.transactions = new TransactionTemplate(manager);
			this.template = template;
			this.topic = topic;
		}

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", batchSize = "2")
		synchronized void handle(List<String> orders) {
			this.transactions.executeWithoutResult((transaction) -> {
				orders.forEach((order) -> this.template.send(this.topic, order));
				if (orders.contains("bad") && !this.failed) {
					this.failed = true;
					throw new BatchListenerFailedException("bad", orders.indexOf("bad"));
				}
			});
		}

	}

}
