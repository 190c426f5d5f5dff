package io.queuestarter.docs;

import java.net.CookieManager;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

import org.springframework.context.annotation.Bean;
import org.springframework.http.MediaType;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Pastes the guide's security beans into a service with Spring Boot's default security.
 */
final class SecurityExample {

	private static final Map<String, String> RESUME = Map.of("action", "resume");

	private SecurityExample() {
	}

	static void check(Class<?> example) {
		Map<String, List<Integer>> before;
		try (QueueApp app = start(Charges.class, Service.class)) {
			before = others(Http.actuator(app));
		}
		try (QueueApp app = start(Charges.class, Service.class, GuideExamplesTests.Surroundings.class, example)) {
			Http http = Http.actuator(app);

			assertThat(others(http)).isEqualTo(before)
				.containsEntry("/orders", List.of(401, 200, 200, 200))
				.containsEntry("health/liveness", List.of(200, 200, 200, 200));
			for (String path : List.of("queueui", "queueui/index.html", "queues/charges", "queuedlq", "queuejobs",
					"queuesearch/charges?scheduled=true")) {
				assertThat(statuses(http, (caller) -> caller.get(path))).as(path).containsExactly(401, 403, 200, 200);
			}
			assertThat(statuses(http, (caller) -> caller.post("queues/charges", RESUME))).containsExactly(401, 403, 403,
					200);
			requireBrowserIsAskedForPassword(app);
			requireSessionCanAct(app);
		}
	}

	/** A redirect to the other chain's form would end on the error page. */
	private static void requireBrowserIsAskedForPassword(QueueApp app) {
		String answer = RestClient.builder()
			.requestFactory(new JdkClientHttpRequestFactory())
			.build()
			.get()
			.uri("http://localhost:{port}/actuator/queueui",
					app.context().getEnvironment().getProperty("local.server.port"))
			.accept(MediaType.TEXT_HTML)
			.exchange((request, response) -> response.getStatusCode().value() + " "
					+ response.getHeaders().getFirst("WWW-Authenticate"));
		assertThat(answer).startsWith("401 Basic ");
	}

	/** As the page does after a login by form. */
	private static void requireSessionCanAct(QueueApp app) {
		CookieManager cookies = new CookieManager();
		RestClient browser = RestClient.builder()
			.baseUrl("http://localhost:" + app.context().getEnvironment().getProperty("local.server.port"))
			.requestFactory(new JdkClientHttpRequestFactory(HttpClient.newBuilder().cookieHandler(cookies).build()))
			.build();
		String formToken = browser.get()
			.uri("/login")
			.retrieve()
			.body(String.class)
			.replaceFirst("(?s).*name=\"_csrf\"[^>]*value=\"([^\"]+)\".*", "$1");
		browser.post()
			.uri("/login")
			.contentType(MediaType.APPLICATION_FORM_URLENCODED)
			.body("username=ops&password=ops&_csrf=" + formToken)
			.retrieve()
			.toBodilessEntity();
		browser.get().uri("/actuator/queues").retrieve().toBodilessEntity();
		String token = cookies.getCookieStore()
			.getCookies()
			.stream()
			.filter((cookie) -> cookie.getName().equals("XSRF-TOKEN"))
			.findAny()
			.orElseThrow()
			.getValue();

		Function<String, Integer> resume = (sent) -> browser.post()
			.uri("/actuator/queues/charges")
			.header("X-XSRF-TOKEN", sent)
			.contentType(MediaType.APPLICATION_JSON)
			.body(RESUME)
			.exchange((request, response) -> response.getStatusCode().value());

		assertThat(Stream.of("forged", token).map(resume)).containsExactly(403, 200);
	}

	/** The answers that must not change. */
	private static Map<String, List<Integer>> others(Http http) {
		Map<String, List<Integer>> answers = new TreeMap<>();
		for (String path : List.of("health", "health/liveness", "health/readiness", "metrics")) {
			answers.put(path, statuses(http, (caller) -> caller.get(path)));
		}
		for (String path : List.of("/livez", "/readyz", "/orders", "/login")) {
			answers.put(path, statuses(http.root(), (caller) -> caller.get(path)));
		}
		answers.put("POST", statuses(http.root(), (caller) -> caller.post("/orders", RESUME)));
		return answers;
	}

	private static List<Integer> statuses(Http http, Function<Http, Http.Answer> request) {
		return Stream.of(http, http.as("customer"), http.as("dev"), http.as("ops"))
			.map(request)
			.map(Http.Answer::status)
			.toList();
	}

	private static QueueApp start(Class<?>... beans) {
		return QueueApp.of(beans)
			.secured()
			.with("topic", Broker.newTopic("secured", 1))
			.with("management.endpoints.web.exposure.include", "*")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("management.endpoint.health.probes.enabled", true)
			.with("management.endpoint.health.probes.add-additional-paths", true)
			.start();
	}

	@RestController
	static class Service {

		@Bean
		static UserDetailsService users() {
			return (name) -> User.withUsername(name)
				.password("{noop}" + name)
				.roles(name.toUpperCase(Locale.ROOT))
				.build();
		}

		@RequestMapping("/orders")
		String orders() {
			return "none";
		}

	}

}
