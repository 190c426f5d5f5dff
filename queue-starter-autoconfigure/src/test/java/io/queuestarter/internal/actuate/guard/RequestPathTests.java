package io.queuestarter.internal.actuate.guard;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Access rules see the path, so nothing else may choose the queue or job.
 */
@Tag("broker")
class RequestPathTests {

	static final String REACTIVE_SECURITY = Stream
		.of("ReactiveUserDetailsServiceAutoConfiguration", "web.reactive.ReactiveWebSecurityAutoConfiguration",
				"actuate.web.reactive.ReactiveManagementWebSecurityAutoConfiguration")
		.map("org.springframework.boot.security.autoconfigure."::concat)
		.collect(Collectors.joining(","));

	@Test
	void servletApplicationRefusesAnotherId() {
		refusesAnotherId(Map.of());
	}

	@Test
	@Tag("slow")
	@Variant(of = "servletApplicationRefusesAnotherId")
	void soDoesItsManagementPort() {
		refusesAnotherId(Map.of("management.server.port", "0"));
	}

	@Test
	@Tag("slow")
	@Variant(of = "servletApplicationRefusesAnotherId")
	void reactiveApplicationRefusesAnotherIdOnItsManagementPort() {
		refusesAnotherId(Map.of("spring.main.web-application-type", "reactive", "management.server.port", "0",
				"spring.autoconfigure.exclude", REACTIVE_SECURITY));
	}

	private static void refusesAnotherId(Map<String, String> properties) {
		QueueApp.Builder builder = Checkout.app(Broker.newTopic("path", 1))

			.with("kafka-queue.dlq.show-payloads", "never");
		properties.forEach(builder::with);
		try (QueueApp app = builder.start()) {
			Http http = Http.actuator(app.context().getEnvironment().getProperty("local.management.port"));
			Map<String, String> pause = Map.of("id", "charges", "action", "pause", "reason", "x");

			assertThat(List.of(http.post("queues/harmless", pause), http.post("%71ueues/harmless", pause),
					http.post("queues/charges/rate", Map.of("setting", "timeout", "value", "1s", "reason", "x")),
					http.post("queuedlq/harmless", Map.of("id", "charges", "action", "purge")),
					http.post("queuejobs/j1", Map.of("id", "j2", "action", "pause"))))
				.allSatisfy((answer) -> assertThat(answer.at("/type")).as(answer.body())
					.isEqualTo("queue/path-overridden"));
			// Whether the query or the path wins depends on the version of Spring Boot.
			assertThat(List.of(http.post("queues/harmless?id=charges", Map.of("action", "resume")),
					http.get("queues/harmless?id=charges"), http.get("queuedlq/harmless?id=charges"),
					http.get("queuesearch/harmless?id=charges&scheduled=true")))
				.allSatisfy((answer) -> assertThat(answer.status()).as(answer.body()).isIn(400, 404));
			assertThat(app.bean(Checkout.class).audited).isEmpty();
			assertThat(http.post("queues/%63harges", Map.of("id", "charges", "action", "resume")).status())
				.isEqualTo(200);
			assertThat(http.get("queuesearch/charges?key=4711").at("/type")).isEqualTo("queue/payloads-hidden");
			assertThat(http.get("queuesearch/charges?record=4711").at("/type")).isEqualTo("queue/invalid-parameter");
			assertThat(http.post("queuejobs/j1", Map.of()).at("/type")).as("parameters are optional on Spring Boot 3")
				.isEqualTo("queue/invalid-parameter");
		}
	}

}
