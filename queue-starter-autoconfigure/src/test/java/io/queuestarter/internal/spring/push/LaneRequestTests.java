package io.queuestarter.internal.spring.push;

import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.ClientRegistrationRepository;
import org.springframework.security.oauth2.core.AuthorizationGrantType;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The token and the headers that the service of each lane gets. */
@Tag("broker")
class LaneRequestTests {

	private static final String LANES = PushApp.QUEUE + "lanes.named.";

	private final PushApp push = new PushApp();

	@Test
	void tokenGoesOnlyToItsServerAndHeadersLoseTheQuotesOfSpring() {
		this.push.send("quoted", "content-type", "\"text/plain;format=\\\"a b\\\"\"", "ce_id", "\"7\"", "order",
				"\"OPEN\"", "lane", "\"default\"", "If-Match", "\"v1\"", "spring_json_header_types",
				"{\"order\":\"com.shop.State\"}");
		this.push.send("plain", "content-type", "text/plain; charset=\"utf-8\"");
		Stream.of("path", "other", "named", "own", "client", "grpc")
			.forEach((lane) -> this.push.send(lane, "lane", lane));

		try (HttpService tokens = new HttpService()
			.answering((exchange) -> HttpService.token(exchange.getRequestURI().getPath().substring(1), 3600)
				.handle(exchange));
				HttpService production = new HttpService();
				HttpService other = new HttpService();
				GrpcService grpc = new GrpcService();
				QueueApp app = this.push.to(Clients.class, production.url())
					.with("token.url", tokens.url())
					.with(PushApp.QUEUE + "push.oauth2-registration", "billing")
					.with(PushApp.QUEUE + "push.forward-headers", "order,if-match")
					.with(PushApp.QUEUE + "lanes.header", "lane")
					.with(LANES + "path.push-url", production.url() + "/test")
					.with(LANES + "other.push-url", other.url())
					.with(LANES + "named.push-url", other.url())
					.with(LANES + "named.oauth2-registration", "billing")
					.with(LANES + "own.push-url", other.url())
					.with(LANES + "own.oauth2-registration", "test")
					.with(LANES + "client.oauth2-registration", "test")
					.with(LANES + "grpc.push-url", grpc.url())
					.start()) {
			assertThat(this.push.deadLettersAt(8)).isZero();

			assertThat(tokensAt(production)).containsExactlyInAnyOrder("quoted Bearer billing", "plain Bearer billing",
					"path Bearer billing", "client Bearer test");
			assertThat(tokensAt(other)).containsExactlyInAnyOrder("other null", "named Bearer billing",
					"own Bearer test");
			assertThat(grpc.headers("authorization")).singleElement().isNull();
			assertThat(Stream.of("content-type", "ce-id", "order", "lane", "If-Match")
				.map(requestAt(production, "quoted")::header))
				.containsExactly("text/plain;format=\"a b\"", "7", "OPEN", "default", "\"v1\"");
			assertThat(requestAt(production, "plain").header("content-type"))
				.isEqualTo("text/plain; charset=\"utf-8\"");
		}
	}

	@ParameterizedTest
	@Cases(value = "listeners.billing.lanes.named.test.push-url, https://billing_api/, name with an underscore",
			variants = { "listeners.billing.push.url, grpcs://billing_api:9001, name with an underscore",
					"listeners.billing.lanes.named.test.oauth2-registration, none, no such client registration",
					"defaults.lanes.named.test.push-url, http://localhost/, is set",
					"defaults.lanes.named.test.oauth2-registration, test, is set" })
	void settingThatCannotWorkFailsStartup(String key, String value, String problem) {
		try (HttpService service = new HttpService()) {
			assertThatThrownBy(() -> this.push.to(service.url())
				.with(PushApp.QUEUE + "lanes.header", "lane")
				.with("kafka-queue." + key, value)
				.start()).hasStackTraceContaining("kafka-queue." + key).hasStackTraceContaining(problem);
		}
	}

	private static Stream<String> tokensAt(HttpService service) {
		return service.requests()
			.stream()
			.map((request) -> request.body() + " " + request.header("Authorization"))
			.distinct();
	}

	private static HttpService.Request requestAt(HttpService service, String body) {
		return service.requests().stream().filter((request) -> request.body().equals(body)).findAny().orElseThrow();
	}

	@Configuration(proxyBeanMethods = false)
	static class Clients {

		/** The token of each registration is its name. */
		@Bean
		ClientRegistrationRepository clients(@Value("${token.url}") String url) {
			return (id) -> ClientRegistration.withRegistrationId(id)
				.clientId(id)
				.clientSecret("password")
				.authorizationGrantType(AuthorizationGrantType.CLIENT_CREDENTIALS)
				.tokenUri(url + "/" + id)
				.build();
		}

	}

}
