package io.queuestarter.internal.spring.push;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Queues that deliver to servers in other languages, which read the requests with
 * libraries of others.
 */
@Tag("slow")
class ReceiverTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(ReceiverTests.class);

	@Test
	void cloudEventsLibraryReadsTheRecord() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, "key", "{\"cents\":5}");
		try (Receiver receiver = Receiver.node("http.mjs");
				QueueApp app = app(topic, "http://" + receiver.address() + "/trips").start()) {
			receiver.awaitLines(1);
			assertThat(receiver.lines().get(0)).contains("\"type\":\"kafka.record\"", "\"data\":{\"cents\":5}");
		}
	}

	@Test
	void uvicornReadsTheBody() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "5 cents");
		try (Receiver receiver = Receiver.uvicorn("asgi:app");
				QueueApp app = app(topic, "http://" + receiver.address() + "/trips").start()) {
			receiver.awaitLines(1);
			assertThat(receiver.lines().get(0)).isEqualTo("5 cents");
		}
	}

	@Test
	void grpcStatusDecides() {
		String topic = Broker.newTopic("push", 1);
		String answer = "{\"answer\":\"%s\"}";
		String action = "{\"answer\":\"INTERNAL\",\"headers\":{\"kafka-action\":\"%s\"}}";
		List<String> processed = List.of("{}", answer.formatted("ALREADY_EXISTS"), action.formatted("Skip"));
		List<String> dead = List.of(answer.formatted("INVALID_ARGUMENT"), answer.formatted("FAILED_PRECONDITION"),
				answer.formatted("OUT_OF_RANGE"), answer.formatted("DATA_LOSS"), action.formatted("Stash"));
		Stream.concat(processed.stream(), dead.stream()).forEach((value) -> Broker.send(topic, "key", value));
		try (Receiver receiver = grpc(topic); QueueApp app = app(topic, "grpc://" + receiver.address()).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 8);

			assertThat(receiver.lines()).as("one call for each").hasSize(8);
			assertThat(Broker.letters(topic + "-dlq"))
				.map((letter) -> new String(letter.value(), StandardCharsets.UTF_8))
				.containsExactlyInAnyOrderElementsOf(dead);
		}
	}

	@ParameterizedTest
	@Cases(value = { "UNIMPLEMENTED", "UNAUTHENTICATED" }, variants = { "UNAVAILABLE", "RESOURCE_EXHAUSTED" })
	@Variant(of = "grpcStatusDecides")
	void otherGrpcStatusLooksLikeAnOutage(String status) {
		String topic = Broker.newTopic("push", 1);
		for (int number = 0; number < 60; number++) {
			Broker.send(topic, null, "{\"answer\":\"" + status + "\"}");
		}
		try (Receiver receiver = grpc(topic); QueueApp app = app(topic, "grpc://" + receiver.address()).start()) {
			QueueApp.eventually().until(() -> app.queue("billing").figures().isPausedByOutage());
			assertThat(app.queue("billing").figures().circuitStates()).singleElement()
				.satisfies((state) -> assertThat(state.reason()).contains(" answered " + status));
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@Test
	void grpcServerCanAskToWait() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "{\"answer\":\"UNAVAILABLE\",\"headers\":{\"grpc-retry-pushback-ms\":\"10\"}}");
		try (Receiver receiver = grpc(topic); QueueApp app = app(topic, "grpc://" + receiver.address()).start()) {
			receiver.awaitLines(10);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@Test
	@Variant(of = "cloudEventsLibraryReadsTheRecord")
	void serverThatIsKilledAgainAndAgainMissesNothing() {
		String topic = Broker.newTopic("push", 4);
		int restarts = Effort.of(1, 3, 10);
		try (Receiver receiver = Receiver.node("http.mjs");
				QueueApp app = app(topic, "http://" + receiver.address() + "/trips").start()) {
			int sent = 0;
			for (int restart = 0; restart <= restarts; restart++) {
				for (int step = 0; step < 100; step++) {
					Broker.sendAll(IntStream.range(sent, sent + 10)
						.mapToObj((number) -> new ProducerRecord<>(topic, number % 4, null,
								Broker.bytes("{\"number\":" + number + "}"))));
					sent += 10;
					LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
				}
				if (restart < restarts) {
					receiver.restart();
				}
			}
			int all = sent;
			QueueApp.eventually().until(() -> Broker.committedSum(topic, topic) == all);
			Set<String> events = new HashSet<>(receiver.lines());
			LOGGER.info("{} records, {} requests", all, receiver.lines().size());
			assertThat(events).hasSize(all);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	private static Receiver grpc(String topic) {
		return Receiver.node("grpc.mjs", "/kafka.consumerproxy." + topic + "/" + topic);
	}

	private static QueueApp.Builder app(String topic, String url) {
		return QueueApp.of(HttpPushTests.Nothing.class)
			.with("kafka-queue.listeners.billing.group", topic)
			.with("kafka-queue.listeners.billing.push.topics", List.of(topic))
			.with("kafka-queue.listeners.billing.push.url", url);
	}

}
