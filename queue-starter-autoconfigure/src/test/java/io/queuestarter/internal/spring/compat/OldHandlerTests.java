package io.queuestarter.internal.spring.compat;

import java.lang.reflect.Method;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.convert.converter.Converter;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRetryException;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.test.TestRecord;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Handlers as they were written for the first release.
 */
@SuppressWarnings("deprecation")
@Tag("broker")
class OldHandlerTests {

	private static final Handlers HANDLERS = new Handlers();

	private static QueueSimulator queues;

	@BeforeAll
	static void start() {
		queues = QueueSimulator.of(HANDLERS, new CsvTrips());
	}

	@AfterAll
	static void stop() {
		queues.close();
	}

	@ParameterizedTest
	@CsvSource({ "listed, 3, retries_exhausted", "cause, 3, retries_exhausted", "asked, 3, retries_exhausted",
			"outage, 1, not_retryable", "other, 1, not_retryable", "closer, 1, not_retryable" })
	void onlyListedExceptionsAreRetried(String failure, int attempts, String reason) {
		TestRecord record = queues.send("listed", failure).awaitDeadLettered();

		assertThat(record.attempts()).isEqualTo(attempts);
		assertThat(record.reason()).isEqualTo(reason);
	}

	@Test
	void payloadMayFollowTheContextAndHaveAConverter() {
		queues.send("trips", "{\"id\":7,\"city\":\"Oslo\"}").awaitProcessed();
		queues.send("trips", "8;Rome").awaitProcessed();

		assertThat(HANDLERS.trips).containsExactly(new Trip(7, "Oslo"), new Trip(8, "Rome"));
	}

	@Test
	void queueAndLaneNameALaneHandler() {
		String topic = Broker.newTopic("old-lanes", 1);
		ProducerRecord<byte[], byte[]> test = new ProducerRecord<>(topic, Broker.bytes("b"));
		test.headers().add("tenancy", Broker.bytes("test"));
		Broker.send(topic, null, "a");
		Broker.send(test);

		try (QueueApp app = QueueApp.of(Lanes.class)
			.with("topic", topic)
			.with("kafka-queue.defaults.lanes.header", "tenancy")
			.with("kafka-queue.defaults.lanes.named.test.retry.local.max-attempts", 1)
			.start()) {
			QueueApp.eventually()
				.untilAsserted(
						() -> assertThat(app.bean(Lanes.class).calls).containsExactlyInAnyOrder("real a", "test b"));
		}
	}

	@Test
	void laneWithoutQueueIsRefused() throws NoSuchMethodException {
		Method method = HalfALane.class.getDeclaredMethod("charge", String.class);

		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> new DeprecatedAttributes(new Deprecations()).laneOf(method))
			.withMessageContaining("HalfALane.charge must both be set");
	}

	record Trip(int id, String city) {
	}

	static class CsvTrips implements Converter<String, Trip> {

		@Override
		public Trip convert(String line) {
			return new Trip(Integer.parseInt(line.split(";")[0]), line.split(";")[1]);
		}

	}

	static class Handlers {

		final List<Trip> trips = new ArrayList<>();

		@QueueListener(id = "listed", topics = "failures", groupId = "listed",
				retryFor = IllegalArgumentException.class,
				dlqFor = { NumberFormatException.class, RuntimeException.class })
		void fail(String failure) throws Exception {
			throw switch (failure) {
				case "listed" -> new IllegalArgumentException();
				case "cause" -> new Exception(new IllegalArgumentException());
				case "asked" -> new QueueRetryException(Duration.ZERO);
				case "outage" -> new ConnectException();
				case "closer" -> new NumberFormatException();
				default -> new Exception();
			};
		}

		@QueueListener(id = "trips", topics = "trips", groupId = "trips")
		void charge(QueueContext context, Trip trip) {
			this.trips.add(trip);
		}

	}

	static class Lanes {

		final List<String> calls = new CopyOnWriteArrayList<>();

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			this.calls.add("real " + trip);
		}

		@QueueListener(queue = "billing", lane = "${lane:test}")
		void pretend(String trip) {
			this.calls.add("test " + trip);
		}

	}

	static class HalfALane {

		@QueueListener(topics = "trips", lane = "test")
		void charge(String trip) {
		}

	}

}
