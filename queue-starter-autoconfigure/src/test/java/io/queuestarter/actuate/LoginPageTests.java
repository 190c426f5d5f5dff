package io.queuestarter.actuate;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.oauth2.core.DefaultOAuth2AuthenticatedPrincipal;
import org.springframework.security.oauth2.server.resource.introspection.BadOpaqueTokenException;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CookieCsrfTokenRepository;

import io.queuestarter.testkit.Balancer;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Operators get into the page and can act, with the logins that the guide describes.
 */
@Tag("slow")
class LoginPageTests extends BrowserVisits {

	private final String topic = Broker.newTopic("login", 2);

	@Test
	@Variant(of = "IncidentPageTests#pageNamesTheCauseOfEachIncident")
	void tokenOpensThePageBehindAGatewayThatHidesTheContextPath() throws IOException {
		this.refusals = "40[13]";
		// Each application that starts sets logging up anew, so only the last is heard.
		try (QueueApp first = withTokens().start();
				QueueApp second = withTokens()
					.logging("io.queuestarter.internal.autoconfigure.security.PageAddress", Level.INFO)
					.start();
				Balancer gateway = new Balancer(Stream.of(first, second).map(LoginPageTests::port).toList(),
						"/billing")) {
			visit(gateway.address() + "/actuator/queueui/index.html#/queue/" + Charges.ID, null, (page) -> {
				sees(page, "This service needs an access token.");
				look(page, "login");
				signIn(page, "expired");
				sees(page, "The token is not valid, or has expired.");
				signIn(page, "orders");
				sees(page, "lacks a role");
				signIn(page, "queues.read");
				sees(page, "Per second");
				sees(page, "You may look at this queue, but not change it.");

				page.reload();
				signIn(page, " \"Bearer queues.write\" ");
				pause(page, "queues.write");
				assertThat(
						page.evaluate("JSON.stringify([localStorage, sessionStorage, document.cookie, location.href])"))
					.asString()
					.doesNotContain("queues.write");
			});

			assertThat(second.log().texts(Level.INFO))
				.containsExactly("The page for operators is at /billing/actuator/queueui on port " + port(second));
		}
	}

	@Test
	void linkAndUnsentEditSurviveTheLoginForm() {
		this.refusals = "40[134]";
		Broker.send(this.topic, "order-1", "bad");
		try (QueueApp app = secured(FormAndTokens.class).with("kafka-queue.security.write-roles", "OPS").start()) {
			String place = this.topic + "-dlq-" + DeadLetter.awaitOne(this.topic).record().partition() + "@0";
			String address = "http://localhost:" + port(app) + "/actuator/queueui#/letter/charges/" + place;
			visit(address, null, (page) -> {
				logIn(page, "guest");
				sees(page, "none of your roles may see the queues");
				PlaywrightAssertions.assertThat(page.getByLabel("Access token")).hasCount(0);
			});
			visit(address, null, (page) -> {
				logIn(page, "ops");
				button(page, "Edit and replay").click();
				page.getByLabel("New payload").fill("mended");
				page.context().clearCookies();
				// A request for a password would make the browser show its own prompt.
				assertThat(page.waitForResponse("**/queue*/**", button(page, "Show the plan")::click)
					.headerValue("WWW-Authenticate")).satisfiesAnyOf((header) -> assertThat(header).isNull(),
							(header) -> assertThat(header).startsWith("Bearer"));
				PlaywrightAssertions.assertThat(page.locator("#expired")).containsText("Your session has expired.");
				PlaywrightAssertions.assertThat(page.getByLabel("Access token")).hasCount(0);
				look(page, "expired");
				button(page, "Sign in again").click();
				logIn(page, "ops");
				PlaywrightAssertions.assertThat(page.getByLabel("New payload")).hasValue("mended");
				assertThat(page.evaluate("sessionStorage.length + location.search")).isEqualTo("0");
				button(page, "Show the plan").click();
				page.getByLabel("Reason, for").fill("INC-7");
				button(page, "Replay 1").click();
				sees(page, "edited version processed");
			});
			assertThat(app.bean(Checkout.class).processed).containsExactly("mended");
		}
	}

	@Test
	@Variant(of = "linkAndUnsentEditSurviveTheLoginForm")
	void linkSurvivesTheFormOfOwnRulesAndAViewThatCannotLoadNamesTheSession() {
		this.refusals = "40[134]";
		try (QueueApp app = secured(FormAndTokens.class).start()) {
			visit("http://localhost:" + port(app) + "/actuator/queueui/index.html#/jobs", null, (page) -> {
				logIn(page, "guest");
				sees(page, "No jobs.");
				page.context().clearCookies();
				link(page, "Setup").click();
				button(page, "Sign in again").click();
				logIn(page, "guest");
				sees(page, "Retry and delete dead letters");
			});
		}
	}

	private static void logIn(Page page, String user) {
		page.locator("#username").fill(user);
		page.locator("#password").fill(user);
		page.keyboard().press("Enter");
	}

	@Test
	void ownChainNeedsOnlyACookieForItsCsrfToken() {
		try (QueueApp app = secured(CsrfCookie.class).with("spring.security.user.name", "ops")
			.with("spring.security.user.password", "ops")
			.start()) {
			visit(app, "", "ops", (page) -> {
				link(page, Charges.ID).click();
				pause(page, "ops");
			});
		}
	}

	@Test
	@Variant(of = "LetterPageTests#readersGetNoButtonsAndOnlySupportFindsAKey")
	void withoutAWriteRoleThePageOffersNoChangeAndNamesTheKey() {
		this.refusals = "40[34]";
		try (QueueApp app = QueueApp.of(Checkout.class)
			.web()
			.with("topic", this.topic)
			.with("management.endpoints.web.exposure.include", "queueui,queues,queuedlq")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("management.endpoint.queuedlq.access", "unrestricted")
			.start()) {
			visit(app, "", null, (page) -> {
				link(page, Charges.ID).click();
				sees(page, "You may look at this queue, but not change it.");
				PlaywrightAssertions.assertThat(button(page, "Pause the queue")).hasCount(0);
				link(page, "Why?").click();
				sees(page, "Set kafka-queue.security.write-roles to a role");
				look(page, "no-roles");
			});
		}
	}

	static void signIn(Page page, String token) {
		page.getByLabel("Access token").fill(token);
		button(page, "Sign in").click();
	}

	private static void pause(Page page, String user) {
		button(page, "Pause the queue").click();
		page.getByLabel("Reason, for").fill("INC-7");
		confirm(page, "Pause");
		sees(page, "paused by " + user + ": INC-7");
		PlaywrightAssertions.assertThat(page.getByRole(AriaRole.FORM, new Page.GetByRoleOptions().setName("Sign in")))
			.hasCount(0);
	}

	static String port(QueueApp app) {
		return app.context().getEnvironment().getProperty("local.server.port");
	}

	private QueueApp.Builder withTokens() {
		return secured(Tokens.class).with("server.servlet.context-path", "/billing")
			.with("kafka-queue.security.read-roles", "SCOPE_queues.read")
			.with("kafka-queue.security.write-roles", "SCOPE_queues.write");
	}

	private QueueApp.Builder secured(Class<?> security) {
		return Checkout.exposed(QueueApp.of(Checkout.class, security)).secured().with("topic", this.topic);
	}

	/** A token is its own subject and scope. */
	static class Tokens {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.authorizeHttpRequests((requests) -> requests.anyRequest().authenticated())
				.oauth2ResourceServer((server) -> server.opaqueToken((tokens) -> tokens.introspector((token) -> {
					if (!List.of("orders", "queues.read", "queues.write").contains(token)) {
						throw new BadOpaqueTokenException("Expired");
					}
					return new DefaultOAuth2AuthenticatedPrincipal(Map.of("sub", token),
							AuthorityUtils.createAuthorityList("SCOPE_" + token));
				})))
				.build();
		}

	}

	/** Each user has its name as password and role. No token is valid. */
	static class FormAndTokens {

		@Bean
		UserDetailsService users() {
			return (name) -> User.withUsername(name)
				.password("{noop}" + name)
				.roles(name.toUpperCase(Locale.ROOT))
				.build();
		}

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http
				.authorizeHttpRequests((requests) -> requests.requestMatchers("/favicon.ico", "/error")
					.permitAll()
					.anyRequest()
					.authenticated())
				.formLogin(Customizer.withDefaults())
				.httpBasic(Customizer.withDefaults())
				.csrf((csrf) -> csrf.csrfTokenRepository(new CookieCsrfTokenRepository()))
				.oauth2ResourceServer((server) -> server.opaqueToken((tokens) -> tokens.introspector((token) -> {
					throw new BadOpaqueTokenException("Unknown");
				})))
				.build();
		}

	}

	static class CsrfCookie {

		@Bean
		SecurityFilterChain chain(HttpSecurity http) throws Exception {
			return http.authorizeHttpRequests((requests) -> requests.anyRequest().authenticated())
				.httpBasic(Customizer.withDefaults())
				.csrf((csrf) -> csrf.csrfTokenRepository(new CookieCsrfTokenRepository()))
				.build();
		}

	}

}
