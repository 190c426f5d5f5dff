package io.queuestarter.actuate;

import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** Roles under a wrong key still keep other callers from changes and payloads. */
@Tag("broker")
class IgnoredRolesAccessTests {

	private static final String KEY = "spring.kafka-queue.security.write-roles";

	private static final String SECRET = "73519846";

	private final String topic = Broker.newTopic("ignored-roles", 1);

	private final Map<String, ?> purge = Map.of("action", "purge", "dryRun", false);

	@Test
	void withoutSpringSecurityNobodyGetsIn() {
		try (QueueApp app = start(Checkout.exposed(QueueApp.of(Billing.class)))) {
			requireKeptOut(Http.actuator(app));
		}
	}

	@Test
	void onlyUsersWithTheNamedRoleGetIn() {
		try (QueueApp app = start(
				Checkout.exposed(QueueApp.of(Billing.class, SecuredActionsTests.Users.class, OptionalLogin.class))
					.secured())) {
			requireKeptOut(Http.actuator(app));
			requireKeptOut(Http.actuator(app).as("dev"));

			Http ops = Http.actuator(app).as("ops");
			assertThat(ops.get("queuedlq/billing").body()).contains(SECRET);
			String confirm = ops.post("queuedlq/billing", this.purge).at("/allowed/0");
			assertThat(ops.post("queuedlq/billing", Map.of("action", "purge", "dryRun", false, "confirm", confirm))
				.status()).isEqualTo(202);
		}
	}

	@Test
	void correctReadRolesDoNotHideTheCure() {
		QueueApp.Builder builder = Checkout
			.exposed(QueueApp.of(Billing.class, SecuredActionsTests.Users.class, OptionalLogin.class))
			.secured();
		try (QueueApp app = start(builder.with("kafka-queue.security.read-roles", "DEV"))) {
			for (String user : new String[] { "dev", "ops" }) {
				Http.Answer refusal = Http.actuator(app).as(user).post("queuedlq/billing", this.purge);
				assertThat(refusal.status()).isEqualTo(403);
				assertThat(refusal.at("/hint")).contains("Change " + KEY, "spring-boot-starter-security");
			}
			assertThat(Http.actuator(app).post("queuedlq/billing", this.purge).status()).isEqualTo(401);
		}
	}

	private QueueApp start(QueueApp.Builder builder) {
		QueueApp app = builder.with("topic", this.topic).with(KEY, "OPS").start();
		Broker.send(this.topic, SECRET, SECRET);
		DeadLetter.await(this.topic, 1);
		return app;
	}

	private void requireKeptOut(Http caller) {
		for (Http.Answer refusal : new Http.Answer[] { caller.post("queuedlq/billing", this.purge),
				caller.post("queues/billing", Map.of("action", "pause", "reason", "INC-7")),
				caller.delete("queuejobs/j1"), caller.get("queuesearch/billing?key=" + SECRET) }) {
			assertThat(refusal.status()).as(refusal.body()).isEqualTo(403);
			assertThat(refusal.at("/hint")).contains("Change " + KEY + " to kafka-queue.security.write-roles");
		}
		assertThat(caller.get("queues/billing").status()).isEqualTo(200);
		assertThat(caller.get("queuedlq/billing/0/0").body()).contains("nack").doesNotContain(SECRET);
	}

	static class OptionalLogin {

		@Bean
		SecurityFilterChain open(HttpSecurity http) throws Exception {
			return http.csrf((csrf) -> csrf.disable()).httpBasic(Customizer.withDefaults()).build();
		}

	}

	static class Billing {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String card) {
			throw new QueueRejectException("Declined: " + card);
		}

	}

}
