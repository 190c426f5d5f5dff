package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.transport.SenderContext;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * A queue without a method, which posts its records to a server.
 */
@Tag("broker")
class HttpPushTests {

	private static final String PREFIX = "kafka-queue.listeners.billing.";

	private final List<Request> requests = new CopyOnWriteArrayList<>();

	private HttpServer server;

	/** Answers of the server, in order; the last one stays. */
	private final List<Response> answers = new CopyOnWriteArrayList<>(List.of(new Response(204, Map.of())));

	@BeforeEach
	void start() throws IOException {
		this.server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
		this.server.createContext("/", this::answer);
		this.server.setExecutor(Executors.newCachedThreadPool());
		this.server.start();
	}

	@AfterEach
	void stop() {
		this.server.stop(0);
	}

	private void answer(HttpExchange exchange) throws IOException {
		String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
		this.requests
			.add(new Request(exchange.getRequestURI().getPath(), exchange.getRequestHeaders(), body, Instant.now()));
		Response response = (this.answers.size() > 1) ? this.answers.remove(0) : this.answers.get(0);
		response.headers().forEach(exchange.getResponseHeaders()::set);
		byte[] text = ((response.status() == 204) ? "" : "because").getBytes(StandardCharsets.UTF_8);
		exchange.sendResponseHeaders(response.status(), (text.length > 0) ? text.length : -1);
		exchange.getResponseBody().write(text);
		exchange.close();
	}

	@Test
	void groupBeyondLatin1IsPercentEncoded() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "{}");

		try (QueueApp app = app(topic).with(PREFIX + "group", "p\u0142at-" + topic).start()) {
			QueueApp.eventually().until(() -> !this.requests.isEmpty());

			assertThat(this.requests).first()
				.satisfies((request) -> assertThat(request.headers().getFirst("kafka-consumergroup"))
					.isEqualTo("p%C5%82at-" + topic));
		}
	}

	@Test
	void recordArrivesAsACloudEvent() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(new ProducerRecord<>(topic, 0, 1_000_000L, Broker.bytes("key"), Broker.bytes("{\"cents\":5}"),
				List.of(new RecordHeader("ce_type", Broker.bytes("trip ended")),
						new RecordHeader("city", Broker.bytes("Z\u00fcrich")),
						new RecordHeader("secret", Broker.bytes("x")),
						new RecordHeader("Content-Type", Broker.bytes("application/json; charset=utf-8")))));
		try (QueueApp app = app(topic).with(PREFIX + "push.forward-headers", "city").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(this.requests).singleElement().satisfies((request) -> {
				assertThat(request.body()).isEqualTo("{\"cents\":5}");
				Headers headers = request.headers();
				assertThat(headers.getFirst("ce-specversion")).isEqualTo("1.0");
				assertThat(headers.getFirst("ce-id")).hasSize(36);
				assertThat(headers.getFirst("ce-type")).isEqualTo("trip%20ended");
				assertThat(headers.getFirst("ce-time")).isEqualTo("1970-01-01T00:16:40Z");
				assertThat(headers.getFirst("content-type")).isEqualTo("application/json; charset=utf-8");
				assertThat(headers.getFirst("city")).isEqualTo("Z%C3%BCrich");
				assertThat(headers.getFirst("kafka-topic")).isEqualTo(topic);
				assertThat(headers.getFirst("kafka-consumergroup")).isEqualTo(topic);
				assertThat(headers.getFirst("kafka-attemptcount")).isEqualTo("1");
				assertThat(headers).doesNotContainKey("Secret");
			});
		}
	}

	@Test
	void deserializersOfTheApplicationDoNotMatter() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "no number");
		try (QueueApp app = app(Numbers.class, topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(this.requests).extracting(Request::body).containsExactly("no number");
		}
	}

	@Test
	void serverJoinsTheTraceOfTheRecord() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "one");
		try (QueueApp app = app(Traces.class, topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(this.requests).extracting((request) -> request.headers().getFirst("traceparent"))
				.containsExactly("00-1");
		}
	}

	@Test
	void headerThatHttpDoesNotAllowIsLeftOut() {
		String topic = Broker.newTopic("push", 1);
		Broker.send(new ProducerRecord<byte[], byte[]>(topic, 0, null, Broker.bytes("one"),
				List.of(new RecordHeader("host", Broker.bytes("elsewhere")))));
		try (QueueApp app = app(topic).with(PREFIX + "push.forward-headers", "host").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(this.requests.get(0).headers().getFirst("Host")).startsWith("localhost");
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@ParameterizedTest
	@Cases(value = { "400", "422" }, variants = { "413", "415" })
	void recordAtFaultIsDeadLetteredAfterOneAttempt(int status) {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "bad");
		this.answers.set(0, new Response(status, Map.of()));
		try (QueueApp app = app(topic).start()) {
			DeadLetter letter = DeadLetter.awaitOne(topic);
			assertThat(letter.reason()).isEqualTo("not_retryable");
			assertThat(letter.attempts()).isOne();
			assertThat(letter.text("kafka_dlt-exception-message")).endsWith(" answered " + status + ": because");
			assertThat(this.requests).hasSize(1);
		}
	}

	@ParameterizedTest
	@CsvSource({ "429, 0", "429, ", "503, 1" })
	void recordOfABusyServerWaitsWithoutUsingUpAnAttempt(int status, String wait) {
		String topic = Broker.newTopic("push", 1);
		Response busy = new Response(status, (wait != null) ? Map.of("Retry-After", wait) : Map.of());
		this.answers.addAll(0, List.of(busy, busy, busy, busy));
		Broker.send(topic, null, "late");
		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(this.requests).hasSize(5)
				.allSatisfy((request) -> assertThat(request.headers().getFirst("kafka-attemptcount")).isEqualTo("1"));
			if ("1".equals(wait)) {
				assertThat(Duration.between(this.requests.get(0).time(), this.requests.get(4).time()))
					.isGreaterThanOrEqualTo(Duration.ofSeconds(4));
			}
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@ParameterizedTest
	@Cases(value = { "302", "401", "503" }, variants = { "404", "500" })
	@Variant(of = "recordAtFaultIsDeadLetteredAfterOneAttempt")
	void anythingElseLooksLikeAnOutage(int status) {
		String topic = Broker.newTopic("push", 1);
		Broker.sendNumbers(topic, 1, 60);
		this.answers.set(0, new Response(status, Map.of("Location", "/elsewhere")));
		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> app.queue("billing").figures().isPausedByOutage());
			assertThat(app.queue("billing").figures().circuitStates()).singleElement()
				.satisfies((state) -> assertThat(state.reason()).contains("POST ", " answered " + status));
			assertThat(this.requests).extracting(Request::path).containsOnly("/trips");
			this.answers.set(0, new Response(200, Map.of()));
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 60);
			assertThat(DeadLetter.count(topic + "-dlq")).isZero();
		}
	}

	@ParameterizedTest
	@CsvSource({ "200, Retry, 2, 0", "500, Skip, 1, 0", "500, Stash, 1, 1" })
	@Variant(of = "recordAtFaultIsDeadLetteredAfterOneAttempt")
	void actionOfUForwarderOverridesTheStatus(int status, String action, int requested, int dead) {
		String topic = Broker.newTopic("push", 1);
		Broker.send(topic, null, "one");
		this.answers.add(0, new Response(status, Map.of("kafka-action", action)));
		try (QueueApp app = app(topic).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			assertThat(this.requests).hasSize(requested);
			assertThat(DeadLetter.count(topic + "-dlq")).isEqualTo(dead);
		}
	}

	@Test
	void laneHasAnEndpointOfItsOwn() {
		String topic = Broker.newTopic("push", 1);
		for (String lane : List.of("test", "default")) {
			Broker.send(new ProducerRecord<byte[], byte[]>(topic, 0, null, Broker.bytes(lane),
					List.of(new RecordHeader("tenancy", Broker.bytes(lane)))));
		}
		try (QueueApp app = app(topic).with(PREFIX + "lanes.header", "tenancy")
			.with(PREFIX + "lanes.named.test.push-url", url("/test"))
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2);
			assertThat(this.requests)
				.extracting(Request::path, Request::body, (request) -> request.headers().getFirst("tenancy"))
				.containsExactlyInAnyOrder(org.assertj.core.api.Assertions.tuple("/test", "test", "test"),
						org.assertj.core.api.Assertions.tuple("/trips", "default", "default"));
		}
	}

	@ParameterizedTest
	@CsvSource({ "ftp://host/path", "http:/path", "http://user:secret@host/" })
	void urlThatCannotWorkFailsStartup(String url) {
		assertThatThrownBy(() -> app("push").with(PREFIX + "push.url", url).start())
			.hasStackTraceContaining("kafka-queue.listeners.billing.push.url");
	}

	private String url(String path) {
		return "http://localhost:" + this.server.getAddress().getPort() + path;
	}

	private QueueApp.Builder app(String topic) {
		return app(Nothing.class, topic);
	}

	private QueueApp.Builder app(Class<?> configuration, String topic) {
		return QueueApp.of(configuration)
			.with(PREFIX + "group", topic)
			.with(PREFIX + "push.topics", topic)
			.with(PREFIX + "push.url", url("/trips"));
	}

	@Configuration(proxyBeanMethods = false)
	static class Nothing {

	}

	@Configuration(proxyBeanMethods = false)
	static class Numbers {

		@Bean
		ConsumerFactory<Long, Long> factory(@Value("${spring.kafka.bootstrap-servers}") String servers) {
			return new DefaultKafkaConsumerFactory<>(Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, servers,
					ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"), new LongDeserializer(),
					new LongDeserializer());
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Traces {

		/** Writes a header, as the handlers of tracing libraries do. */
		@Bean
		ObservationHandler<SenderContext<Object>> sender() {
			return new ObservationHandler<>() {

				@Override
				public boolean supportsContext(Observation.Context context) {
					return context instanceof SenderContext<?>;
				}

				@Override
				public void onStart(SenderContext<Object> context) {
					context.getSetter().set(context.getCarrier(), "traceparent", "00-1");
				}

			};
		}

	}

	private record Request(String path, Headers headers, String body, Instant time) {

	}

	private record Response(int status, Map<String, String> headers) {

	}

}
