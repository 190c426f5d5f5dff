package io.queuestarter;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;
import org.springframework.context.annotation.Bean;
import org.springframework.core.convert.converter.Converter;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * No handler is called for an attempt that has ended, whatever delayed it. In each queue,
 * a step before the handler hangs once for version 1 of a row, and ignores its interrupt.
 */
@Tag("broker")
class LateCallTests {

	private static final List<String> QUEUES = List.of("converter", "filter", "connection", "adopted", "duplicates",
			"adopted-once");

	private static final Map<String, List<String>> CALLS = new ConcurrentHashMap<>();

	private static final Set<String> HAVE_HUNG = ConcurrentHashMap.newKeySet();

	private static final Hold HOLD = new Hold();

	@Test
	void versionOneDoesNotRunAfterVersionTwo() {
		String topic = Broker.newTopic("late", 1);
		Broker.send(topic, "row", "1");
		Broker.send(topic, "row", "2");
		QueueApp.Builder builder = QueueApp.of(Rows.class, Steps.class)
			.with("topic", topic)
			.with("kafka-queue.adopt", "adopted,adopted-once")
			.with("spring.kafka.consumer.auto-offset-reset", "earliest");
		QUEUES.forEach((queue) -> builder.with("kafka-queue.listeners." + queue + ".ordering", "key")
			.with("kafka-queue.listeners." + queue + ".timeout", "2s")
			.with("kafka-queue.listeners." + queue + ".dispatch.max-in-flight", 4)
			.with("kafka-queue.listeners." + queue + ".dispatch.grace", "100ms"));

		try (QueueApp app = builder.start()) {
			HOLD.awaitArrived(6);
			QueueApp.eventually()
				.until(() -> QUEUES.stream().allMatch((queue) -> app.queue(queue).figures().leaked() == 1));
			assertThat(CALLS).isEmpty();
			HOLD.release();

			QueueApp.eventually().until(() -> QUEUES.stream().allMatch((queue) -> callsOf(queue).contains("2")));
			assertThat(HAVE_HUNG).hasSize(6);
			// Its filter is part of the call, so the late call runs before the retry.
			assertThat(CALLS.remove("adopted-once")).containsExactly("1", "1", "2");
			assertThat(CALLS).allSatisfy((queue, calls) -> assertThat(calls).as(queue).containsExactly("1", "2"));
		}
	}

	private static List<String> callsOf(String queue) {
		return CALLS.computeIfAbsent(queue, (same) -> new CopyOnWriteArrayList<>());
	}

	private static void hangOnce(String step) {
		if (HAVE_HUNG.add(step)) {
			HOLD.awaitStubbornly();
		}
	}

	record Topic(String name) {

	}

	record RowKey(String name) {

	}

	static class Rows {

		@QueueListener(id = "converter", topics = "${topic}", groupId = "${topic}-converter")
		void converted(String version, @Header(KafkaHeaders.RECEIVED_TOPIC) Topic topic) {
			callsOf("converter").add(version);
		}

		@QueueListener(id = "filter", topics = "${topic}", groupId = "${topic}-filter", filter = "slowFilter")
		void filtered(String version) {
			callsOf("filter").add(version);
		}

		@QueueListener(id = "duplicates", topics = "${topic}", groupId = "${topic}-duplicates", filter = "duplicates")
		void once(String version) {
			callsOf("duplicates").add(version);
		}

		@Transactional
		@QueueListener(id = "connection", topics = "${topic}", groupId = "${topic}-connection")
		void stored(String version) {
			callsOf("connection").add(version);
		}

		@KafkaListener(id = "adopted", topics = "${topic}", groupId = "${topic}-adopted")
		void adopted(String version, @Header(KafkaHeaders.RECEIVED_KEY) RowKey key) {
			callsOf("adopted").add(version);
		}

		@KafkaListener(id = "adopted-once", topics = "${topic}", groupId = "${topic}-adopted-once",
				filter = "adoptedDuplicates")
		void adoptedOnce(String version) {
			callsOf("adopted-once").add(version);
		}

	}

	@EnableTransactionManagement
	static class Steps {

		@Bean
		Converter<String, Topic> topics() {
			return new Converter<>() {

				@Override
				public Topic convert(String name) {
					hangOnce("converter");
					return new Topic(name);
				}

			};
		}

		@Bean
		RecordFilterStrategy<Object, Object> slowFilter() {
			return (record) -> {
				hangOnce("filter");
				return false;
			};
		}

		@Bean
		Converter<String, RowKey> keys() {
			return new Converter<>() {
				@Override
				public RowKey convert(String name) {
					hangOnce("adopted");
					return new RowKey(name);
				}
			};
		}

		/**
		 * It has noted the record before it hangs, so it takes the retry for a duplicate.
		 */
		@Bean
		RecordFilterStrategy<Object, Object> duplicates() {
			return duplicates("duplicates");
		}

		@Bean
		RecordFilterStrategy<Object, Object> adoptedDuplicates() {
			return duplicates("adopted-once");
		}

		private static RecordFilterStrategy<Object, Object> duplicates(String step) {
			Set<Long> seen = ConcurrentHashMap.newKeySet();
			return (record) -> {
				boolean isDuplicate = !seen.add(record.offset());
				hangOnce(step);
				return isDuplicate;
			};
		}

		@Bean
		JdbcTransactionManager transactionManager() {
			return new JdbcTransactionManager(new DriverManagerDataSource(Database.h2()) {

				@Override
				public Connection getConnection() throws SQLException {
					if (MDC.get("queue") != null) {
						hangOnce("connection");
					}
					return super.getConnection();
				}

			});
		}

	}

}
