package io.queuestarter.test;

import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.util.Assert;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueSchedule;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Headers as producers write them, from the record to the handler.
 */
class TypedRecordTests {

	private static final Map<String, String> SETTINGS = Map.of("kafka-queue.listeners.laned.lanes.header", "tenancy",
			"kafka-queue.listeners.laned.lanes.named.load-test.timeout", "5s",
			"kafka-queue.listeners.laned.lanes.serve", "default,load-test");

	private final Billing billing = new Billing();

	private final QueueSimulator queues = start(this.billing);

	private static QueueSimulator start(Billing billing) {
		SETTINGS.forEach(System::setProperty);
		try {
			return QueueSimulator.of(billing, new Heartbeats(), new Seen());
		}
		finally {
			SETTINGS.keySet().forEach(System::clearProperty);
		}
	}

	@AfterEach
	void close() {
		this.queues.close();
	}

	private TestRecord send(String topic, String header, Object value) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, Broker.bytes("trip"));
		record.headers().add(header, Broker.bytes(value.toString()));
		return this.queues.send(record);
	}

	@Test
	void laneIsFoundAndAnUnknownOneIsDeadLettered() {
		send("laned", "Tenancy ", "\"LOAD_TEST\"").awaitProcessed();

		assertThat(send("laned", "tenancy", "tset").awaitDeadLettered().exceptionMessage())
			.contains("header 'tenancy' is 'tset'");
		assertThat(this.billing.runs).containsExactly("load-test");
	}

	@Test
	void paymentRunsOnceAndOneWithoutItsIdIsLogged() {
		try (LogLines lines = LogLines.of("io.queuestarter.internal.spring.inbox", Level.WARN)) {
			Stream.of("payment-id", "payment-id", "Payment-Id")
				.forEach((name) -> send("paid", name, 7).awaitProcessed());
			assertThat(this.billing.runs).hasSize(1);

			send("paid", "paymentId", 7).awaitProcessed();

			assertThat(lines.texts(Level.WARN)).singleElement().asString().contains("has no 'header:payment-id'");
		}
	}

	@Test
	void scheduleInSecondsIsKeptAndADelayIsDeadLettered() {
		long due = this.queues.now().getEpochSecond() + 60;

		send("paid", "Kafka-Queue-Deliver-At", due).awaitProcessed();
		assertThat(this.queues.now().getEpochSecond()).isEqualTo(due);

		assertThat(send("paid", QueueSchedule.HEADER, 40000).awaitDeadLettered().exceptionMessage())
			.contains("not a delay", "'40000'");
	}

	@Test
	void filteredRecordsDoNotHideAnOutage() {
		for (int count = 0; count < 200; count++) {
			send("filtered", "heartbeat", count);
			send("filtered", "charge", count);
		}

		assertThat(this.billing.runs).as("calls before the pause").hasSizeLessThan(100);
	}

	@ParameterizedTest
	@ValueSource(strings = { "once", "once-batches" })
	void filterOrInterceptorThatDropsWhatItHasSeenDoesNotDropARetry(String queue) {
		this.queues.send(queue, "trip");
		this.queues.advance(Duration.ofSeconds(1));
		this.queues.send(queue, "trip");
		this.queues.advance(Duration.ofSeconds(1));

		assertThat(this.billing.runs).as("fails, succeeds, is dropped").hasSize(2);
	}

	public static class Seen implements RecordFilterStrategy<String, String>, ConsumerInterceptor<String, String> {

		private final Set<String> values = new HashSet<>();

		@Override
		public boolean filter(ConsumerRecord<String, String> record) {
			return !this.values.add(record.value());
		}

		@Override
		public ConsumerRecords<String, String> onConsume(ConsumerRecords<String, String> records) {
			return filter(records.iterator().next()) ? ConsumerRecords.empty() : records;
		}

		@Override
		public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
		}

		@Override
		public void configure(Map<String, ?> properties) {
		}

		@Override
		public void close() {
		}

	}

	static class Heartbeats {

		@Bean
		static RecordFilterStrategy<String, String> heartbeats() {
			return (record) -> record.headers().lastHeader("heartbeat") != null;
		}

	}

	static class Billing {

		final List<String> runs = new ArrayList<>();

		@QueueListener(id = "laned", topics = "laned", groupId = "laned")
		void laned(String trip, QueueContext context) {
			this.runs.add(context.lane());
		}

		@QueueListener(id = "paid", topics = "paid", groupId = "paid", inbox = "header: payment-id")
		void paid(String trip) {
			this.runs.add(trip);
		}

		@QueueListener(id = "once", topics = "once", groupId = "once", filter = "typedRecordTests.Seen",
				properties = "interceptor.classes=io.queuestarter.test.TypedRecordTests$Seen")
		void failsOnce(String trip) {
			this.runs.add(trip);
			Assert.state(this.runs.size() > 1, "Declined");
		}

		@QueueListener(id = "once-batches", topics = "once", groupId = "once-batches", filter = "typedRecordTests.Seen",
				batchSize = "1")
		void failOnce(List<String> trips) {
			trips.forEach(this::failsOnce);
		}

		@QueueListener(id = "filtered", topics = "filtered", groupId = "filtered", filter = "heartbeats")
		void down(String trip) throws ConnectException {
			this.runs.add(trip);
			throw new ConnectException("refused");
		}

	}

}
