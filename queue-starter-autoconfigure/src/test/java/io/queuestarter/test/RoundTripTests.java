package io.queuestarter.test;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueTemplate;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Sends random values of many types through a broker in each way, and reads them with a
 * plain listener. The stored records then go to each form of handler.
 */
@Tag("broker")
class RoundTripTests {

	private static final String SPRING_JSON = "org.springframework.kafka.support.serializer."
			+ (SpringBootVersion.getVersion().startsWith("3") ? "Json" : "JacksonJson");

	private static final String MAPPING = "ride:" + PayloadKinds.Trip.class.getName();

	private final String topic = Broker.newTopic("round-trip", 1);

	private final List<PayloadKinds.Kind<?>> kinds = PayloadKinds.all();

	private final Map<String, Sent> sent = new HashMap<>();

	private final ByType byType = new ByType();

	@Test
	void withTheBuiltInSerializer() {
		roundTrip(false);
	}

	@Test
	@Variant(of = "withTheBuiltInSerializer")
	void withTheSerializerOfTheApplication() {
		roundTrip(true);
	}

	private void roundTrip(boolean usesOwnSerializer) {
		Map<String, Object> properties = Map.of("spring.kafka.properties.spring.json.type.mapping", MAPPING,
				"spring.kafka.consumer.properties.spring.json.trusted.packages", "*");
		QueueApp.Builder builder = QueueApp.of(Plain.class, Database.Beans.class)
			.with("topic", this.topic)
			.with("url", Database.h2())
			.with("kafka-queue.outbox.enabled", true)
			.with("kafka-queue.send.application-serializers", usesOwnSerializer)
			.with("spring.kafka.producer.value-serializer", SPRING_JSON + "Serializer")
			.with("spring.kafka.consumer.value-deserializer", ErrorHandlingDeserializer.class.getName())
			.with("spring.kafka.consumer.properties.spring.deserializer.value.delegate.class",
					SPRING_JSON + "Deserializer");
		properties.forEach(builder::with);
		Map<String, Object> plain;
		try (QueueApp app = builder.start()) {
			sendAll(app);
			plain = app.bean(Plain.class).received;
			QueueApp.eventually().until(() -> plain.size() == this.sent.size());
		}
		try (QueueSimulator queues = QueueSimulator
			.of(Stream.concat(Stream.of(new SimulatorProperties(properties), this.byType), this.kinds.stream())
				.toArray())) {
			List<ConsumerRecord<byte[], byte[]>> stored = Broker.records(this.topic);
			assertThat(stored).hasSize(this.sent.size());
			for (ConsumerRecord<byte[], byte[]> record : stored) {
				String key = new String(record.key(), StandardCharsets.UTF_8);
				boolean isOfSpring = usesOwnSerializer || key.startsWith("KafkaTemplate");
				Sent original = this.sent.get(key);
				if (original.value() instanceof PayloadKinds.Trip) {
					assertThat(record.headers().lastHeader("__TypeId__").value()).asString().isEqualTo("ride");
				}
				if (namesItsType(original.value(), isOfSpring)) {
					assertThat(plain.get(key)).as("plain listener, %s", key).isEqualTo(original.value());
					checkClassHandler(queues, record, original.value());
				}
				checkForms(queues, record, key, original.value());
			}
			checkTestKit(queues);
		}
	}

	/**
	 * No header names the elements of a map, and the starter sends text as it is. Spring
	 * cannot read its own header for a constant with a body.
	 */
	private static boolean namesItsType(Object value, boolean isOfSpring) {
		return !(value instanceof Map) && !(isOfSpring && value.getClass().isAnonymousClass())
				&& (isOfSpring || !(value instanceof String));
	}

	@SuppressWarnings("unchecked")
	private void sendAll(QueueApp app) {
		Random random = new Random(7);
		sendEachKind("QueueTemplate", random,
				(key, value) -> app.bean(QueueTemplate.class).send(this.topic, key, value));
		sendEachKind("KafkaTemplate", random,
				(key, value) -> app.bean(KafkaTemplate.class).send(this.topic, key, value));
		new TransactionTemplate(app.bean(PlatformTransactionManager.class))
			.executeWithoutResult((status) -> sendEachKind("QueueOutbox", random,
					(key, value) -> app.bean(QueueOutbox.class).send(this.topic, key, value)));
	}

	private void sendEachKind(String way, Random random, BiConsumer<String, Object> sender) {
		for (PayloadKinds.Kind<?> kind : this.kinds) {
			for (int number = 0; number < Effort.of(3, 40); number++) {
				String key = way + " " + kind.getName() + " " + number;
				this.sent.put(key, new Sent(kind, kind.values.apply(random)));
				sender.accept(key, this.sent.get(key).value());
			}
		}
	}

	private void checkForms(QueueSimulator queues, ConsumerRecord<byte[], byte[]> record, String key, Object expected) {
		PayloadKinds.Kind<?> kind = this.sent.get(key).kind();
		for (String form : PayloadKinds.FORMS) {
			queues.send(copy(record, kind.getName() + form));
			assertThat(kind.received).as("%s, form %s", key, form).singleElement().isEqualTo(expected);
			kind.received.clear();
		}
	}

	private void checkClassHandler(QueueSimulator queues, ConsumerRecord<byte[], byte[]> record, Object value) {
		boolean hasMethod = value instanceof UUID || value instanceof Long || value instanceof PayloadKinds.Trip;
		queues.send(copy(record, "by-type"));
		assertThat(this.byType.received).containsExactly(hasMethod ? "own" : "default", value);
		this.byType.received.clear();
	}

	private void checkTestKit(QueueSimulator queues) {
		this.sent.values().forEach((original) -> {
			List<Object> expected = new ArrayList<>();
			expected.add(original.value());
			queues.send(original.kind().getName() + "-value", original.value());
			if (original.value() instanceof UUID || original.value() instanceof Instant
					|| original.value() instanceof Number) {
				queues.send(original.kind().getName() + "-value", original.value().toString());
				expected.add(original.value());
			}
			assertThat(original.kind().received).containsExactlyElementsOf(expected);
			original.kind().received.clear();
		});
	}

	private static ProducerRecord<byte[], byte[]> copy(ConsumerRecord<byte[], byte[]> record, String topic) {
		return new ProducerRecord<>(topic, null, record.key(), record.value(), List.of(record.headers().toArray()));
	}

	private record Sent(PayloadKinds.Kind<?> kind, Object value) {
	}

	static class Plain {

		final Map<String, Object> received = new ConcurrentHashMap<>();

		@KafkaListener(topics = "${topic}", groupId = "${topic}", batch = "true",
				properties = "auto.offset.reset=earliest")
		void read(List<ConsumerRecord<String, Object>> records) {
			records.forEach((record) -> this.received.put(record.key(),
					Objects.requireNonNullElse(record.value(), "unreadable")));
		}

	}

	@QueueListener(id = "by-type", topics = "by-type", groupId = "by-type")
	static class ByType {

		final List<Object> received = new ArrayList<>();

		@KafkaHandler
		void on(UUID value) {
			this.received.addAll(List.of("own", value));
		}

		@KafkaHandler
		void on(Long value) {
			this.received.addAll(List.of("own", value));
		}

		@KafkaHandler
		void on(PayloadKinds.Trip value) {
			this.received.addAll(List.of("own", value));
		}

		@KafkaHandler(isDefault = true)
		void other(Object value) {
			this.received.addAll(List.of("default", value));
		}

	}

}
