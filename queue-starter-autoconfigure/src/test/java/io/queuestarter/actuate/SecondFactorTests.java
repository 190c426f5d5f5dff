package io.queuestarter.actuate;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.access.hierarchicalroles.RoleHierarchyImpl;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authentication.ReactiveAuthenticationManager;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.authorization.AllRequiredFactorsAuthorizationManager;
import org.springframework.security.authorization.AuthorityAuthorizationManager;
import org.springframework.security.authorization.AuthorizationDecision;
import org.springframework.security.authorization.AuthorizationManager;
import org.springframework.security.authorization.AuthorizationManagerFactories;
import org.springframework.security.authorization.AuthorizationManagerFactory;
import org.springframework.security.authorization.AuthorizationManagers;
import org.springframework.security.authorization.DefaultAuthorizationManagerFactory;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.authorization.EnableMultiFactorAuthentication;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.FactorGrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.expression.WebExpressionAuthorizationManager;
import org.springframework.security.web.access.intercept.RequestAuthorizationContext;
import reactor.core.publisher.Mono;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The application's {@code AuthorizationManagerFactory} decides about our roles. The name
 * of a user lists its authorities.
 */
@Tag("broker")
class SecondFactorTests {

	private static final String PASSWORD = FactorGrantedAuthority.PASSWORD_AUTHORITY;

	private static final String CODE = FactorGrantedAuthority.OTT_AUTHORITY;

	private static final Map<String, String> CHECK = Map.of("action", "check");

	private static final AuthenticationManager USERS = (login) -> UsernamePasswordAuthenticationToken.authenticated(
			login.getName(), null, Stream.of(login.getName().split(",")).map(SecondFactorTests::authority).toList());

	@Test
	void passwordAloneAllowsNothing() {
		try (QueueApp app = app(Everywhere.class, Login.class).start()) {
			requireBothFactors(Http.actuator(app));
			assertThat(as(app, "ROLE_CUSTOMER", PASSWORD, CODE).post("queuedlq/charges", CHECK).status())
				.isEqualTo(403);
			assertThat(as(app, "SCOPE_queues", PASSWORD, CODE).post("queuedlq/charges", CHECK).status()).isEqualTo(200);
			assertThat(as(app, "SCOPE_queues", PASSWORD).post("queuedlq/charges", CHECK).status()).isEqualTo(403);
		}
	}

	@Test
	@Variant(of = "passwordAloneAllowsNothing")
	void factorThatOnlyTheReplacedRuleRequiresIsStillRequired() {
		try (QueueApp app = app(OnlyForActuator.class).start()) {
			requireBothFactors(Http.actuator(app));
		}
	}

	@ParameterizedTest
	@Cases(value = "anyOf", variants = { "anyOfAuthorities", "roleFirst", "expression", "lambda" })
	void factorIsRequiredInAnyFormOfRule(String form) {
		try (QueueApp app = app(AnyForm.class).with("form", form).start()) {
			requireBothFactors(Http.actuator(app));
		}
	}

	@Test
	@Variant(of = "passwordAloneAllowsNothing")
	void factoryOfAReactiveApplicationApplies() {
		try (QueueApp app = app(Reactive.class).with("spring.main.web-application-type", "reactive").start()) {
			requireBothFactors(Http.actuator(app));
		}
	}

	@Test
	@Variant(of = "passwordAloneAllowsNothing")
	void rolesForPayloadsAndKeysNeedTheFactorsWhereReadingIsOpen() {
		try (QueueApp app = app(Everywhere.class, Login.class).with("kafka-queue.security.write-roles", "*")
			.with("kafka-queue.dlq.roles", "OPS")
			.with("kafka-queue.dlq.key-lookup", "when-authorized")
			.with("kafka-queue.dlq.key-lookup-roles", "SUPPORT")
			.start()) {
			assertThat(rights(as(app, "ROLE_OPS", "ROLE_SUPPORT", PASSWORD))).containsExactly("false", "false");
			assertThat(rights(as(app, "ROLE_SUPPORT", PASSWORD, CODE))).containsExactly("false", "true");
			assertThat(rights(as(app, "ROLE_OPS", PASSWORD, CODE))).containsExactly("true", "true");
		}
	}

	@Test
	@Variant(of = "passwordAloneAllowsNothing")
	void factoryForRequestsBringsItsHierarchyPrefixAndConditions() {
		try (QueueApp app = app(ForRequests.class, Login.class)
			.with("kafka-queue.security.write-roles", "OPS,GROUP_ROOT")
			.start()) {
			Http office = Http.actuator(app).with("Office", "yes");

			assertThat(office.as("GROUP_ADMIN").post("queuedlq/charges", CHECK).status()).isEqualTo(200);
			assertThat(office.as("GROUP_ROOT").post("queuedlq/charges", CHECK).status()).isEqualTo(200);
			assertThat(rights(office.as("GROUP_ADMIN"))).containsExactly("true", "true");
			assertThat(office.as("ROLE_OPS").post("queuedlq/charges", CHECK).status()).isEqualTo(403);
			assertThat(as(app, "GROUP_ADMIN").post("queuedlq/charges", CHECK).status()).isEqualTo(403);
		}
	}

	private static void requireBothFactors(Http http) {
		Http withOne = http.as("ROLE_OPS," + PASSWORD);
		Http withBoth = http.as("ROLE_OPS," + PASSWORD + "," + CODE);

		assertThat(withOne.post("queuedlq/charges", Map.of("action", "purge", "dryRun", false)).status())
			.isEqualTo(403);
		assertThat(withOne.get("queuedlq/charges").status()).isEqualTo(403);
		assertThat(withBoth.post("queuedlq/charges", CHECK).status()).isEqualTo(200);
		assertThat(rights(withBoth)).containsExactly("true", "true");
	}

	private static List<String> rights(Http user) {
		Http.Answer rights = user.get("queues/charges/access");
		return List.of(rights.at("/payloads"), rights.at("/keyLookup"));
	}

	private static Http as(QueueApp app, String... authorities) {
		return Http.actuator(app).as(String.join(",", authorities));
	}

	private static GrantedAuthority authority(String name) {
		return name.startsWith("FACTOR_") ? FactorGrantedAuthority.fromAuthority(name)
				: new SimpleGrantedAuthority(name);
	}

	private static QueueApp.Builder app(Class<?>... security) {
		return Checkout
			.exposed(
					QueueApp.of(Stream.concat(Stream.of(Checkout.class), Stream.of(security)).toArray(Class<?>[]::new)))
			.secured()
			.with("topic", Broker.newTopic("factors", 1))
			.with("kafka-queue.security.write-roles", "OPS,SCOPE_queues")
			.with("kafka-queue.dlq.show-payloads", "when-authorized");
	}

	@Configuration(proxyBeanMethods = false)
	@EnableMultiFactorAuthentication(authorities = { PASSWORD, CODE })
	static class Everywhere {

	}

	static class Login {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) {
			return http.httpBasic(Customizer.withDefaults()).authenticationManager(USERS).build();
		}

	}

	static class OnlyForActuator {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) {
			AuthorizationManagerFactory<Object> both = AuthorizationManagerFactories.multiFactor()
				.requireFactors(PASSWORD, CODE)
				.build();
			return http.httpBasic(Customizer.withDefaults())
				.authenticationManager(USERS)
				.authorizeHttpRequests((requests) -> requests.requestMatchers("/actuator/**")
					.access(both.hasRole("ADMIN"))
					.anyRequest()
					.permitAll())
				.build();
		}

	}

	static class AnyForm {

		@Bean
		SecurityFilterChain chain(HttpSecurity http, @Value("${form}") String form) {
			AuthorizationManager<RequestAuthorizationContext> second = AuthorizationManagers.anyOf(
					AuthorityAuthorizationManager.hasAuthority(CODE),
					AuthorityAuthorizationManager.hasAuthority(FactorGrantedAuthority.WEBAUTHN_AUTHORITY));
			AuthorizationManager<RequestAuthorizationContext> rule = switch (form) {
				case "anyOf" -> AuthorizationManagers.anyOf(
						AllRequiredFactorsAuthorizationManager.<RequestAuthorizationContext>builder()
							.requireFactor((factor) -> factor.ottAuthority())
							.build(),
						AllRequiredFactorsAuthorizationManager.<RequestAuthorizationContext>builder()
							.requireFactor((factor) -> factor.webauthnAuthority())
							.build());
				case "anyOfAuthorities" -> second;
				case "roleFirst" -> AuthorizationManagers.allOf(AuthorityAuthorizationManager.hasRole("ADMIN"), second);
				case "expression" ->
					new WebExpressionAuthorizationManager("hasRole('ADMIN') and hasAuthority('" + CODE + "')");
				default -> (user, request) -> new AuthorizationDecision(
						user.get().getAuthorities().stream().anyMatch((each) -> CODE.equals(each.getAuthority())));
			};
			return http.httpBasic(Customizer.withDefaults())
				.authenticationManager(USERS)
				.authorizeHttpRequests(
						(requests) -> requests.requestMatchers("/actuator/**").access(rule).anyRequest().permitAll())
				.build();
		}

	}

	static class ForRequests {

		@Bean
		AuthorizationManagerFactory<RequestAuthorizationContext> factory() {
			DefaultAuthorizationManagerFactory<RequestAuthorizationContext> factory = new DefaultAuthorizationManagerFactory<>();
			factory.setRolePrefix("GROUP_");
			factory.setRoleHierarchy(RoleHierarchyImpl.fromHierarchy("GROUP_ADMIN > GROUP_OPS"));
			factory.setAdditionalAuthorization(
					(user, context) -> new AuthorizationDecision(context.getRequest().getHeader("Office") != null));
			return factory;
		}

	}

	static class Reactive {

		@Bean
		AuthorizationManagerFactory<Object> factory() {
			return AuthorizationManagerFactories.multiFactor().requireFactors(PASSWORD, CODE).build();
		}

		@Bean
		ReactiveAuthenticationManager users() {
			return (login) -> Mono.just(USERS.authenticate(login));
		}

	}

}
