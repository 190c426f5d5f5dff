package io.queuestarter.actuate;

import java.net.CookieManager;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import jakarta.servlet.http.HttpServletResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.http.MediaType;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.security.access.hierarchicalroles.RoleHierarchy;
import org.springframework.security.access.hierarchicalroles.RoleHierarchyImpl;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.WebSecurityCustomizer;
import org.springframework.security.config.core.GrantedAuthorityDefaults;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.userdetails.ReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.ClientRegistrationRepository;
import org.springframework.security.oauth2.client.registration.InMemoryClientRegistrationRepository;
import org.springframework.security.oauth2.core.AuthorizationGrantType;
import org.springframework.security.oauth2.core.DefaultOAuth2AuthenticatedPrincipal;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.www.BasicAuthenticationFilter;
import org.springframework.security.web.csrf.CookieCsrfTokenRepository;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatchers;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import reactor.core.publisher.Mono;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Sets {@code kafka-queue.security} in services with different kinds of login.
 */
@Tag("broker")
class EndpointSecurityTests {

	private static final Map<String, String> RESUME = Map.of("action", "resume");

	@Test
	@Variant(of = "serviceWithoutLoginStaysOpenAndOurEndpointsAskForAPassword")
	void defaultLoginOfSpringBootStaysAndItsSessionCanAct() {
		compare(List.of(), Http::as, (app) -> {
			assertThat(others(Http.actuator(app), Http::as)).containsEntry("/orders", List.of(401, 200, 200, 200))
				.containsEntry("health/liveness", List.of(200, 200, 200, 200));
			requireSessionCanAct(app);
			assertThat(Http.actuator(app)
				.as("ops")
				.with("Origin", "https://other.example")
				.post("queues/charges", RESUME)
				.status()).isEqualTo(403);
		});
	}

	@Test
	void serviceWithoutLoginStaysOpenAndOurEndpointsAskForAPassword() {
		compare(List.of(Open.class), Http::as,
				(app) -> assertThat(Http.actuator(app).root().get("/orders").status()).isEqualTo(200));
	}

	@Test
	@Variant(of = "serviceWithoutLoginStaysOpenAndOurEndpointsAskForAPassword")
	void chainThatCoversOnlyOtherPathsStays() {
		compare(List.of(OnlyOrders.class), Http::as,
				(app) -> assertThat(Http.actuator(app).get("metrics").status()).isEqualTo(200));
	}

	@Test
	void tokensAndTheLoginOfOAuth2ApplyAndNoPasswordGetsAroundThem() {
		compare(List.of(OAuth2.class), (http, user) -> http.with("Authorization", "Bearer " + user), (app) -> {
			assertThat(Http.actuator(app).as("ops").get("queues").status()).isEqualTo(401);
			assertThat(Http.actuator(app).with("Accept", "text/html").get("queueui").status()).isEqualTo(302);
		});
	}

	@Test
	void pageLoadsButShowsNoDataIfOwnFilterRefusesBrowsers() {
		try (QueueApp app = withRoles(List.of(OwnTokens.class)).start()) {
			Http http = Http.actuator(app);

			Http.Answer page = http.get("queueui/index.html");

			assertThat(page.status()).isEqualTo(200);
			assertThat(page.contentType()).startsWith("text/html");
			assertThat(page.body()).startsWith("<!DOCTYPE html>").endsWith("</html>\n");
			assertThat(Stream.of("queues", "queuedlq/charges", "queuejobs", "queueui/../queues"))
				.allMatch((path) -> http.get(path).status() >= 400);
			assertThat(http.get("queueui/own/orders").status()).isEqualTo(401);
			assertThat(http.post("queueui/index.html", RESUME).status()).isEqualTo(401);
		}
	}

	@Test
	void managementPortIsSecured() {
		try (QueueApp app = withRoles(List.of()).with("management.server.port", 0).start()) {
			requireRoles(Http.actuator(app.context().getEnvironment().getProperty("local.management.port")), Http::as);
		}
	}

	@Test
	void pageCanActBesideAStatelessChainWithItsOwnCsrfCookie() {
		try (QueueApp app = withRoles(List.of(Stateless.class)).start()) {
			Http page = Http.actuator(app)
				.as("ops")
				.with("Origin", "http://localhost")
				.with("Cookie", "XSRF-TOKEN=secret");

			assertThat(page.with("X-XSRF-TOKEN", "secret").post("queues/charges", RESUME).status()).isEqualTo(200);
			assertThat(page.post("queues/charges", RESUME).status()).isEqualTo(403);
		}
	}

	@Test
	void pathsThatSpringSecurityIgnoresAreRefused() {
		try (QueueApp app = withRoles(List.of(Ignoring.class)).start()) {
			assertThat(Http.actuator(app).get("queues").status()).isEqualTo(403);
			assertThat(Http.actuator(app).post("queues/charges", RESUME).status()).isEqualTo(403);
			assertThat(Http.actuator(app).post("queues/charges", Map.of("action", "check")).status()).isEqualTo(403);
		}
	}

	@Test
	void startFailsWithoutSpringSecurityOrWithAnEmptyRole() {
		assertThatException().isThrownBy(withRoles(List.of()).web()::start)
			.withStackTraceContaining("Spring Security is missing");
		assertThatException().isThrownBy(service(List.of()).with("kafka-queue.security.write-roles", "")::start)
			.withStackTraceContaining("names no role");
	}

	@Test
	@Variant(of = "tokensAndTheLoginOfOAuth2ApplyAndNoPasswordGetsAroundThem")
	void rolesOfVariablesApplyDespiteTheirQuotes() {
		Map<String, Object> variables = Map.of("KAFKA_QUEUE_SECURITY_WRITEROLES", "['ADMIN', 'OPS']",
				"KAFKAQUEUE_SECURITY_READ_ROLES", "\"DEV,SUPPORT\"", "KAFKA_QUEUE_DLQ_SHOWPAYLOADS", "when-authorized",
				"KAFKA_QUEUE_DLQ_ROLES", "\"\"", "KAFKA_QUEUE_DLQ_KEYLOOKUP", "when-authorized",
				"KAFKA_QUEUE_DLQ_KEYLOOKUPROLES", "'SUPPORT, OPS'");
		try (QueueApp app = withVariables(variables).logging("io.queuestarter", Level.WARN).start()) {
			Http http = Http.actuator(app);
			requireRoles(http, Http::as);
			assertThat(http.as("support").get("queuedlq/charges?key=1").status()).isEqualTo(200);
			assertThat(http.as("dev").get("queuedlq/charges?key=1").status()).isEqualTo(403);
			assertThat(http.as("ops").get("queuedlq/charges?contains=1").status()).isEqualTo(200);
			assertThat(http.as("support").get("queuedlq/charges?contains=1").status()).isEqualTo(403);
			assertThat(app.log().texts(Level.WARN)).isEmpty();
		}
	}

	@Test
	@Variant(of = "startFailsWithoutSpringSecurityOrWithAnEmptyRole")
	void variableFailsTheStartIfItIsEmpty() {
		assertThatException().isThrownBy(withVariables(Map.of("KAFKA_QUEUE_SECURITY_WRITEROLES", "\"\""))::start)
			.withStackTraceContaining("names no role");
	}

	@Test
	void reactiveApplicationWithTheDefaultLoginLetsOperatorsAct() {
		try (QueueApp app = reactive(List.of()).with("management.server.port", 0).start()) {
			Http http = Http.actuator(app.context().getEnvironment().getProperty("local.management.port"));
			Http page = http.as("ops").with("Origin", "http://localhost").with("Cookie", "XSRF-TOKEN=secret");

			requireRolesForData(http, Http::as);
			assertThat(page.post("queues/charges", RESUME).status()).isEqualTo(403);
			assertThat(page.with("X-XSRF-TOKEN", "secret").post("queues/charges", RESUME).status()).isEqualTo(200);
			assertThat(RestClient.create()
				.get()
				.uri("http://localhost:{port}/actuator/queues",
						app.context().getEnvironment().getProperty("local.management.port"))
				.headers((headers) -> headers.setBasicAuth("dev", "dev"))
				.retrieve()
				.toBodilessEntity()
				.getHeaders()
				.getFirst("Set-Cookie")).startsWith("XSRF-TOKEN=");
		}
	}

	@ParameterizedTest
	@ValueSource(classes = { ReactiveOpen.class, ReactiveOnlyOrders.class, ReactiveOptionalLogin.class })
	@Variant(of = "reactiveApplicationWithTheDefaultLoginLetsOperatorsAct")
	void reactiveChainThatRequiresNoLoginStaysAndOurEndpointsAskForAPassword(Class<?> chain) {
		try (QueueApp app = reactive(List.of(chain)).start()) {
			requireRolesForData(Http.actuator(app), Http::as);
			assertThat(Http.actuator(app).get("metrics").status()).isEqualTo(200);
		}
	}

	@Test
	@Variant(of = "reactiveApplicationWithTheDefaultLoginLetsOperatorsAct")
	void reactiveChainKeepsItsTokensAndItsRules() {
		try (QueueApp app = reactive(List.of(ReactiveTokens.class)).start()) {
			Http http = Http.actuator(app);

			requireRolesForData(http, (caller, user) -> caller.with("Authorization", "Bearer " + user));
			assertThat(http.as("ops").get("queues").status()).isEqualTo(401);
			assertThat(http.with("Authorization", "Bearer ops").get("queues/secret").status()).isEqualTo(403);
			assertThat(http.get("queueui/index.html").status()).isEqualTo(200);
		}
	}

	@Test
	@Variant(of = "serviceWithoutLoginStaysOpenAndOurEndpointsAskForAPassword")
	void roleHierarchyAndPrefixOfTheApplicationApply() {
		try (QueueApp app = withRoles(List.of(Groups.class)).with("kafka-queue.dlq.show-payloads", "when-authorized")
			.start()) {
			Http admin = Http.actuator(app).as("admin");

			requireRolesForData(Http.actuator(app), Http::as);
			assertThat(admin.post("queues/charges", RESUME).status()).isEqualTo(200);
			assertThat(admin.get("queues/charges/access").at("/payloads")).isEqualTo("true");
		}
	}

	@Test
	@Variant(of = "withoutRolesNobodyChangesAnythingOrSeesPayloads")
	void readingCanBeLeftToTheApplication() {
		try (QueueApp app = withRoles(List.of(Passwords.class)).with("kafka-queue.security.read-roles", "*").start()) {
			assertThat(statuses(Http.actuator(app), Http::as, (caller) -> caller.get("queuedlq"))).containsOnly(200);
			assertThat(statuses(Http.actuator(app), Http::as, (caller) -> caller.post("queues/charges", RESUME)))
				.containsExactly(403, 403, 403, 200);
		}
	}

	/** Only the binder sees the properties of a placeholder configurer. */
	@Test
	void rolesThatNoConditionCanSeeStillKeepOthersOut() {
		Properties roles = new Properties();
		roles.setProperty("kafka-queue.security.write-roles", "OPS");
		PropertySourcesPlaceholderConfigurer late = new PropertySourcesPlaceholderConfigurer();
		late.setProperties(roles);
		try (QueueApp app = service(List.of(Passwords.class))
			.prepare((context) -> context.registerBean(PropertySourcesPlaceholderConfigurer.class, () -> late))
			.start()) {
			assertThat(statuses(Http.actuator(app), Http::as, (caller) -> caller.post("queues/charges", RESUME)))
				.containsExactly(403, 403, 403, 200);
			assertThat(statuses(Http.actuator(app), Http::as, (caller) -> caller.get("queuedlq"))).containsExactly(403,
					403, 403, 200);
		}
	}

	@Test
	void withoutRolesNobodyChangesAnythingOrSeesPayloads() {
		try (QueueApp app = service(List.of(Passwords.class)).with("kafka-queue.dlq.show-payloads", "when-authorized")
			.with("kafka-queue.dlq.key-lookup", "when-authorized")
			.with("spring.main.lazy-initialization", true)
			.start()) {
			Http http = Http.actuator(app);

			assertThat(statuses(http, Http::as, (caller) -> caller.get("queuedlq"))).containsOnly(200);
			assertThat(statuses(http, Http::as, (caller) -> caller.post("queues/charges", RESUME))).containsOnly(403);
			assertThat(statuses(http, Http::as, (caller) -> caller.get("queuedlq/charges?key=1"))).containsOnly(403);
			assertThat(http.post("queues/unknown", Map.of("unknown", "1")).body())
				.contains("kafka-queue.security.write-roles")
				.doesNotContain("charges");
		}
	}

	private static void compare(List<Class<?>> security, BiFunction<Http, String, Http> login,
			Consumer<QueueApp> more) {
		Map<String, List<Integer>> before;
		try (QueueApp app = service(security).start()) {
			before = others(Http.actuator(app), login);
		}
		try (QueueApp app = withRoles(security).start()) {
			assertThat(others(Http.actuator(app), login)).isEqualTo(before);
			requireRoles(Http.actuator(app), login);
			more.accept(app);
		}
	}

	private static void requireRoles(Http http, BiFunction<Http, String, Http> login) {
		for (String path : List.of("queueui", "queueui/index.html")) {
			// Only a request for a password keeps the files of the page from a browser.
			boolean takesTokens = login.apply(http, "ops").get("queues").status() != http.as("ops")
				.get("queues")
				.status();
			assertThat(statuses(http, login, (caller) -> caller.get(path))).as(path)
				.containsExactly(takesTokens ? 200 : 401, 403, 200, 200);
		}
		requireRolesForData(http, login);
	}

	private static void requireRolesForData(Http http, BiFunction<Http, String, Http> login) {
		for (String path : List.of("queues/charges", "queuedlq", "queuejobs", "queuesearch/charges?scheduled=true")) {
			assertThat(statuses(http, login, (caller) -> caller.get(path))).as(path)
				.containsExactly(401, 403, 200, 200);
		}
		assertThat(statuses(http, login, (caller) -> caller.post("queues/charges", RESUME))).containsExactly(401, 403,
				403, 200);
		assertThat(login.apply(http, "dev").post("queues/charges", RESUME).at("/detail"))
			.contains("kafka-queue.security.write-roles");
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
	private static Map<String, List<Integer>> others(Http http, BiFunction<Http, String, Http> login) {
		Map<String, List<Integer>> answers = new TreeMap<>();
		for (String path : List.of("health", "health/liveness", "health/readiness", "metrics")) {
			answers.put(path, statuses(http, login, (caller) -> caller.get(path)));
		}
		for (String path : List.of("/livez", "/readyz", "/orders", "/login")) {
			answers.put(path, statuses(http.root(), login, (caller) -> caller.get(path)));
		}
		answers.put("POST", statuses(http.root(), login, (caller) -> caller.post("/orders", RESUME)));
		return answers;
	}

	private static List<Integer> statuses(Http http, BiFunction<Http, String, Http> login,
			Function<Http, Http.Answer> request) {
		return Stream.of(http, login.apply(http, "customer"), login.apply(http, "dev"), login.apply(http, "ops"))
			.map(request)
			.map(Http.Answer::status)
			.toList();
	}

	private static QueueApp.Builder withVariables(Map<String, Object> variables) {
		return service(List.of()).prepare((context) -> addVariables(context, variables));
	}

	private static void addVariables(ConfigurableApplicationContext context, Map<String, Object> variables) {
		context.getEnvironment()
			.getPropertySources()
			.addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables));
	}

	private static QueueApp.Builder withRoles(List<Class<?>> security) {
		return service(security).with("kafka-queue.security.read-roles", "DEV")
			.with("kafka-queue.security.write-roles", "OPS");
	}

	private static QueueApp.Builder reactive(List<Class<?>> security) {
		return withRoles(Stream.concat(Stream.of(ReactiveUsers.class), security.stream()).toList())
			.with("spring.main.web-application-type", "reactive");
	}

	private static QueueApp.Builder service(List<Class<?>> security) {
		return QueueApp
			.of(Stream.concat(Stream.of(Charges.class, Service.class), security.stream()).toArray(Class<?>[]::new))
			.secured()
			.with("topic", Broker.newTopic("secured", 1))
			.with("management.endpoints.web.exposure.include", "*")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("management.endpoint.health.probes.enabled", true)
			.with("management.endpoint.health.probes.add-additional-paths", true);
	}

	static class Open {

		@Bean
		@Order(Integer.MIN_VALUE)
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.csrf((csrf) -> csrf.disable()).build();
		}

	}

	static class Passwords {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.csrf((csrf) -> csrf.disable()).httpBasic(Customizer.withDefaults()).build();
		}

	}

	static class OnlyOrders {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.securityMatcher("/orders")
				.authorizeHttpRequests((requests) -> requests.anyRequest().hasRole("CUSTOMER"))
				.httpBasic(Customizer.withDefaults())
				.build();
		}

	}

	static class OAuth2 {

		@Bean
		ClientRegistrationRepository clients() {
			return new InMemoryClientRegistrationRepository(ClientRegistration.withRegistrationId("company")
				.clientId("shop")
				.authorizationGrantType(AuthorizationGrantType.AUTHORIZATION_CODE)
				.redirectUri("{baseUrl}/login")
				.authorizationUri("https://login.example")
				.tokenUri("https://login.example")
				.build());
		}

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.authorizeHttpRequests((requests) -> requests.anyRequest().authenticated())
				.oauth2Login(Customizer.withDefaults())
				.oauth2ResourceServer((server) -> server.opaqueToken((tokens) -> tokens
					.introspector((token) -> new DefaultOAuth2AuthenticatedPrincipal(Map.of("sub", token),
							AuthorityUtils.createAuthorityList("ROLE_" + token.toUpperCase(Locale.ROOT))))))
				.build();
		}

	}

	/** Answers by itself if a request has no token. */
	static class OwnTokens {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.addFilterBefore((request, response, rest) -> {
				((HttpServletResponse) response).setStatus(401);
				response.setContentType("application/json");
				response.getWriter().write("{\"error\":\"no token\"}");
				response.flushBuffer();
			}, BasicAuthenticationFilter.class).build();
		}

	}

	static class Stateless {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.httpBasic(Customizer.withDefaults())
				.sessionManagement((sessions) -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
				.csrf((csrf) -> csrf.csrfTokenRepository(CookieCsrfTokenRepository.withHttpOnlyFalse()))
				.build();
		}

	}

	static class Ignoring {

		@Bean
		WebSecurityCustomizer actuator() {
			return (web) -> web.ignoring().requestMatchers("/actuator/**");
		}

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

		@RequestMapping({ "/orders", "/actuator/queueui/own/orders" })
		String orders() {
			return "none";
		}

	}

	static class Groups {

		@Bean
		static GrantedAuthorityDefaults prefix() {
			return new GrantedAuthorityDefaults("GROUP_");
		}

		@Bean
		static RoleHierarchy hierarchy() {
			return RoleHierarchyImpl.fromHierarchy("GROUP_ADMIN > GROUP_OPS");
		}

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.httpBasic(Customizer.withDefaults())
				.authenticationManager((login) -> UsernamePasswordAuthenticationToken.authenticated(login.getName(),
						null, AuthorityUtils.createAuthorityList("GROUP_" + login.getName().toUpperCase(Locale.ROOT))))
				.build();
		}

	}

	static class ReactiveUsers {

		@Bean
		ReactiveUserDetailsService reactiveUsers(UserDetailsService users) {
			return (name) -> Mono.just(users.loadUserByUsername(name));
		}

	}

	static class ReactiveOpen {

		@Bean
		SecurityWebFilterChain chain(ServerHttpSecurity http) {
			return http.build();
		}

	}

	static class ReactiveOnlyOrders {

		@Bean
		SecurityWebFilterChain chain(ServerHttpSecurity http) {
			return http.securityMatcher(ServerWebExchangeMatchers.pathMatchers("/orders"))
				.authorizeExchange((requests) -> requests.anyExchange().denyAll())
				.build();
		}

	}

	static class ReactiveOptionalLogin {

		@Bean
		SecurityWebFilterChain chain(ServerHttpSecurity http) {
			return http.authorizeExchange((requests) -> requests.anyExchange().permitAll())
				.httpBasic(Customizer.withDefaults())
				.build();
		}

	}

	static class ReactiveTokens {

		@Bean
		SecurityWebFilterChain chain(ServerHttpSecurity http) {
			return http
				.authorizeExchange((requests) -> requests.pathMatchers("/actuator/queues/secret")
					.denyAll()
					.pathMatchers("/actuator/queueui/**")
					.permitAll()
					.anyExchange()
					.authenticated())
				.oauth2ResourceServer((server) -> server.opaqueToken((tokens) -> tokens
					.introspector((token) -> Mono.just(new DefaultOAuth2AuthenticatedPrincipal(Map.of("sub", token),
							AuthorityUtils.createAuthorityList("ROLE_" + token.toUpperCase(Locale.ROOT)))))))
				.build();
		}

	}

}
