package io.queuestarter.actuate;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.QueueTenantRate;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** A command or bean that would do nothing says so. */
@Tag("broker")
class MistypedCommandTests {

	private final String topic = Broker.newTopic("mistyped", 2);

	@ParameterizedTest
	@Cases(value = "never", variants = "always")
	void answerSaysThatATenantHasNotBeenSeen(String showPayloads) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, Broker.bytes("1"));
		record.headers().add("tenant", Broker.bytes("initech"));
		Broker.send(record);
		try (QueueApp app = app().with("kafka-queue.defaults.dispatch.tenant-header", "tenant")
			.with("kafka-queue.dlq.show-payloads", showPayloads)
			.start()) {
			Charges.awaitHandled(1, app);
			Http http = Http.actuator(app);

			assertThat(pause(http, "INITECH").at("/command/detail")).startsWith("No such tenant has been seen")
				.contains("Did you mean 'initech'?");
			assertThat(pause(http, "initek").at("/command/detail"))
				.contains(showPayloads.equals("never") ? "One has a similar name" : "Did you mean 'initech'?");
			assertThat(http.post("queues/charges/rate", Map.of("tenant", "globex", "value", "5", "reason", "INC-7"))
				.at("/command/detail")).startsWith("No such tenant").doesNotContain("similar", "Did you mean");
			assertThat(pause(http, "initech").at("/command/detail")).doesNotContain("No such");
			assertThat(pause(http, "globex").at("/command/carriedOut")).isEqualTo("true");

			for (String text : List.of("5" + " ".repeat(20_000) + "x", "\u00a0".repeat(20_000), "\"".repeat(20_000))) {
				assertThat(Stream.of(http.post("queues/charges/rate", Map.of("value", text, "reason", "INC-7")),
						http.post("queues/charges/rate", Map.of("value", text, "tenant", "a", "reason", "INC-7")),
						http.post("queues/charges/timeout", Map.of("value", text, "reason", "INC-7")),
						http.post("queues/charges/max-in-flight", Map.of("value", text, "reason", "INC-7")),
						http.post("queues/charges",
								Map.of("action", "pause", "duration", "x" + text, "reason", "INC-7")),
						http.post("queues/charges", Map.of("action", "pause", "target", "x" + text, "reason", "INC-7")),
						http.post("queuedlq/charges", Map.of("action", "merge", "rate", "x" + text)),
						http.post("queuedlq/charges", Map.of("action", "merge", "from", "x" + text)))
					.map(Http.Answer::status)).containsOnly(400);
			}
		}
	}

	@Test
	void ratesOfTenantsNeedAQueueWithTenants() {
		QueueTenantRate rates = (queue, tenant) -> 5;
		Supplier<QueueApp.Builder> app = () -> QueueApp.of(Charges.class)
			.with("topic", this.topic)
			.prepare((context) -> context.registerBean("rates", QueueTenantRate.class, () -> rates));

		assertThatException().isThrownBy(() -> app.get().start().close())
			.withStackTraceContaining("The QueueTenantRate bean 'rates' has no effect");
		app.get().with("kafka-queue.listeners.charges.dispatch.tenant-header", "tenant").start().close();
	}

	private QueueApp.Builder app() {
		return Checkout.exposed(QueueApp.of(Charges.class)).with("topic", this.topic);
	}

	private static Http.Answer pause(Http http, String tenant) {
		return http.post("queues/charges", Map.of("action", "pause", "tenant", tenant, "reason", "INC-7"));
	}

}
