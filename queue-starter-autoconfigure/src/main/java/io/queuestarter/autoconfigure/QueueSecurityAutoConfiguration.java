package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.util.matcher.RequestMatcher;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.security.EndpointRoles;
import io.queuestarter.internal.autoconfigure.security.EndpointSecurityChain;
import io.queuestarter.internal.autoconfigure.security.IgnoredRolesGuard;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.control.Queues;

/**
 * Secures the queue endpoints if {@code kafka-queue.security} is set. It comes after
 * Spring Boot's configurations, which would drop their default login if they saw our
 * chain.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = QueueEndpointAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnWebApplication
@ConditionalOnBean(Queues.class)
@Conditional(QueueSecurityAutoConfiguration.OnRoles.class)
public final class QueueSecurityAutoConfiguration {

	private static final String CHAIN = "queueStarterSecurityFilterChain";

	/** The names of the class {@code EndpointRequest} in Spring Boot 4 and 3. */
	private static final List<String> ENDPOINT_REQUEST = List.of(
			"org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest",
			"org.springframework.boot.actuate.autoconfigure.security.servlet.EndpointRequest");

	QueueSecurityAutoConfiguration() {
	}

	@Bean
	EndpointRoles queueStarterEndpointRoles(KafkaQueueProperties properties, ApplicationContext context) {
		if (!context.containsBean(CHAIN)) {
			throw missingSecurity();
		}
		return EndpointRoles.of(properties.security(), () -> context.getBean(IgnoredRolesGuard.class).refusal());
	}

	private static QueueConfigurationException missingSecurity() {
		return new QueueConfigurationException(
				"kafka-queue.security is set, but Spring Security for servlets is missing or switched off, so the queue endpoints would be open.",
				"Add spring-boot-starter-security. With WebFlux, remove these keys, and secure the endpoints in your own SecurityWebFilterChain.");
	}

	/**
	 * Adds our filter chain, but only if another chain exists. If ours were the only one,
	 * Spring Security would drop its default chain, and all other paths would be open.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ HttpSecurity.class, SecurityFilterChain.class })
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
	@ConditionalOnBean(value = SecurityFilterChain.class, name = "springSecurityFilterChain")
	static class ChainConfiguration {

		@Bean(CHAIN)

		SecurityFilterChain queueStarterSecurityFilterChain(EndpointRoles roles,
				ObjectProvider<IgnoredRolesGuard> ignoredRoles, ObjectProvider<SecurityFilterChain> chains,
				ObjectProvider<HttpSecurity> http) {
			return new EndpointSecurityChain(requestsTo(EndpointRoles.ENDPOINTS),
					requestsTo(List.of(EndpointRoles.PAGE)), roles,
					() -> ignoredRoles.stream().anyMatch(IgnoredRolesGuard::guardsChanges),
					() -> chains.orderedStream().toList(), ThrowingSupplier.of(() -> basicLogin(http.getObject())));
		}

		private static RequestMatcher requestsTo(List<String> endpoints) {
			Class<?> type = ENDPOINT_REQUEST.stream()
				.filter((name) -> ClassUtils.isPresent(name, null))
				.findFirst()
				.map((name) -> ClassUtils.resolveClassName(name, null))
				.orElseThrow(QueueSecurityAutoConfiguration::missingSecurity);
			return (RequestMatcher) Objects.requireNonNull(ReflectionUtils.invokeMethod(
					ClassUtils.getMethod(type, "to", String[].class), null, (Object) endpoints.toArray(String[]::new)));
		}

		/**
		 * Builds the fallback chain with HTTP Basic. It sets the status instead of
		 * forwarding to the error page, because another chain may guard that page with a
		 * login form.
		 */
		private static SecurityFilterChain basicLogin(HttpSecurity http) throws Exception {
			return http.httpBasic((basic) -> basic.authenticationEntryPoint((request, response, error) -> {
				response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Basic realm=\"Realm\"");
				response.setStatus(HttpStatus.UNAUTHORIZED.value());
			}))
				.exceptionHandling((errors) -> errors.accessDeniedHandler(
						(request, response, error) -> response.setStatus(HttpStatus.FORBIDDEN.value())))
				.build();
		}

	}

	/**
	 * Matches if a key for roles is present. An empty value matches, too, and then fails
	 * startup, because an unset environment variable must not leave the endpoints open.
	 */
	static class OnRoles implements Condition {

		@Override
		public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
			Binder binder = EnvironmentVariables.earlyBinder(context.getEnvironment());
			return Stream.of("read-roles", "write-roles")
				.anyMatch((key) -> binder.bind("kafka-queue.security." + key, String[].class).isBound());
		}

	}

}
