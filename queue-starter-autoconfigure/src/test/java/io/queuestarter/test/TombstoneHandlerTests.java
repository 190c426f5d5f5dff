package io.queuestarter.test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.listener.adapter.ConsumerRecordMetadata;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.KafkaNull;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

/** Which {@code @KafkaHandler} method gets a tombstone. */
class TombstoneHandlerTests {

	private static final List<String> CALLS = new ArrayList<>();

	private static final QueueSimulator QUEUES = QueueSimulator.of(
			new SimulatorProperties(Map.of("spring.kafka.consumer.properties.spring.json.type.mapping",
					"back:" + Refund.class.getName())),
			new One(), new Several(), new Explicit(), new DefaultTakesAny(), new DefaultTakesText(), new Generic());

	@AfterAll
	static void close() {
		QUEUES.close();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			one          |                 | trip null of k
			one          | com.sender.Trip | trip null of k
			one          | back            | the parameter for Refund is not @Nullable
			several      | com.sender.Trip | trip null
			several      | back            | refund null in several
			several      |                 | several @KafkaHandler methods of Several are @Nullable
			explicit     |                 | tombstone
			default-any  |                 | default
			default-text |                 | trip null
			generic      |                 | generic null
			generic      | com.sender.Trip | generic null
			""")
	void tombstoneGoesToTheMethodThatCanTakeIt(String queue, String type, String expected) {
		CALLS.clear();
		ProducerRecord<byte[], byte[]> tombstone = new ProducerRecord<>(queue, Broker.bytes("k"), null);
		if (type != null) {
			tombstone.headers().add("__TypeId__", Broker.bytes(type));
		}

		TestRecord sent = QUEUES.send(tombstone);

		if (expected.contains("@")) {
			assertThat(sent.awaitDeadLettered().reason()).isEqualTo("unprocessable");
			assertThat(sent.exceptionMessage()).contains(expected);
		}
		else {
			sent.awaitProcessed();
			assertThat(CALLS).containsExactly(expected);
		}
	}

	@Test
	void otherRecordsKeepTheirMethods() {
		CALLS.clear();

		QUEUES.send("one", "k", new Trip("t")).awaitProcessed();
		QUEUES.send("one", "k", new Refund("r")).awaitProcessed();

		assertThat(CALLS).containsExactly("trip Trip[id=t] of k", "refund");
	}

	record Trip(String id) {
	}

	record Refund(String id) {
	}

	@QueueListener(id = "one", topics = "one", groupId = "one")
	static class One {

		@KafkaHandler
		void charge(@Nullable Trip trip, @Header(KafkaHeaders.RECEIVED_KEY) String key) {
			CALLS.add("trip " + trip + " of " + key);
		}

		@KafkaHandler
		void refund(Refund refund) {
			CALLS.add("refund");
		}

	}

	static class TakesTrips {

		@KafkaHandler
		void charge(@Nullable Trip trip) {
			CALLS.add("trip " + trip);
		}

	}

	static class TakesAny<T> {

		@KafkaHandler
		void take(@Nullable T value) {
			CALLS.add("generic " + value);
		}

	}

	@QueueListener(id = "generic", topics = "generic", groupId = "generic")
	static class Generic extends TakesAny<Trip> {

	}

	@QueueListener(id = "several", topics = "several", groupId = "several")
	static class Several extends TakesTrips {

		@KafkaHandler
		void refund(@Payload(required = false) Refund refund, ConsumerRecordMetadata metadata) {
			CALLS.add("refund " + refund + " in " + metadata.topic());
		}

	}

	@QueueListener(id = "explicit", topics = "explicit", groupId = "explicit")
	static class Explicit extends TakesTrips {

		@KafkaHandler
		void delete(@Payload(required = false) KafkaNull nothing) {
			CALLS.add("tombstone");
		}

	}

	@QueueListener(id = "default-any", topics = "default-any", groupId = "default-any")
	static class DefaultTakesAny extends TakesTrips {

		@KafkaHandler(isDefault = true)
		void other(Object value) {
			CALLS.add("default");
		}

	}

	@QueueListener(id = "default-text", topics = "default-text", groupId = "default-text")
	static class DefaultTakesText extends TakesTrips {

		@KafkaHandler(isDefault = true)
		void other(String value) {
			CALLS.add("default");
		}

	}

}
