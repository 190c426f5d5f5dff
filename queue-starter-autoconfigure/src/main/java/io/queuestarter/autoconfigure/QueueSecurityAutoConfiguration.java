package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.BindResult;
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
import org.springframework.security.authentication.BadCredentialsException;
import org.springframework.security.authentication.ReactiveAuthenticationManager;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.userdetails.ReactiveUserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.WebFilterChainProxy;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatcher;
import org.springframework.security.web.util.matcher.RequestMatcher;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.ThrowingSupplier;
import reactor.core.publisher.Mono;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.security.EndpointRoles;
import io.queuestarter.internal.autoconfigure.security.EndpointSecurityChain;
import io.queuestarter.internal.autoconfigure.security.ReactiveEndpointChain;
import io.queuestarter.internal.autoconfigure.security.Roles;
import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.control.Queues;

/**
 * Gives the queue endpoints a login if {@code kafka-queue.security} names roles. It comes
 * after Spring Boot's configurations, which would drop their default login if they saw
 * our chain.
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

	/** The names of the classes {@code EndpointRequest} in Spring Boot 4 and 3. */
	private static final List<String> ENDPOINT_REQUEST = List.of(
			"org.springframework.boot.security.autoconfigure.actuate.web.STACK.EndpointRequest",
			"org.springframework.boot.actuate.autoconfigure.security.STACK.EndpointRequest");

	QueueSecurityAutoConfiguration() {
	}

	@Bean
	SmartInitializingSingleton queueStarterLoginCheck(KafkaQueueProperties properties, ApplicationContext context) {
		return () -> {
			// Otherwise our chain would replace the application's rules with none.
			if (!Roles.of(properties).coverAllRequests()) {
				throw new QueueConfigurationException("kafka-queue.security is set, but names no role.",
						"Set write-roles or read-roles to a role such as OPS, or remove these keys.");
			}
			if (!context.containsBean(CHAIN)) {
				throw missingSecurity();
			}
		};
	}

	private static QueueConfigurationException missingSecurity() {
		return new QueueConfigurationException(
				"kafka-queue.security names roles, but Spring Security is missing, switched off or has no filter chain, so nobody could log in.",
				"Add spring-boot-starter-security. If a closed port protects the endpoints, set only write-roles, to \"*\".");
	}

	/** Returns the matcher of a stack, which is {@code servlet} or {@code reactive}. */
	private static Object requestsTo(List<String> endpoints, String stack) {
		Class<?> type = ENDPOINT_REQUEST.stream()
			.map((name) -> name.replace("STACK", stack))
			.filter((name) -> ClassUtils.isPresent(name, null))
			.findFirst()
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.orElseThrow(QueueSecurityAutoConfiguration::missingSecurity);
		return Objects.requireNonNull(ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "to", String[].class),
				null, (Object) endpoints.toArray(String[]::new)));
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
		SecurityFilterChain queueStarterSecurityFilterChain(KafkaQueueProperties properties, ApplicationContext context,
				ObjectProvider<SecurityFilterChain> chains, ObjectProvider<HttpSecurity> http) {
			return new EndpointSecurityChain((RequestMatcher) requestsTo(EndpointRoles.ENDPOINTS, "servlet"),
					(RequestMatcher) requestsTo(List.of(EndpointRoles.PAGE), "servlet"), Roles.of(properties), context,
					() -> chains.orderedStream().toList(), ThrowingSupplier.of(() -> basicLogin(http.getObject())));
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
	 * Adds our filter chain for WebFlux, likewise only if another chain exists.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ ServerHttpSecurity.class, SecurityWebFilterChain.class })
	@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
	@ConditionalOnBean({ SecurityWebFilterChain.class, WebFilterChainProxy.class })
	static class ReactiveChainConfiguration {

		@Bean(CHAIN)
		SecurityWebFilterChain queueStarterSecurityFilterChain(ApplicationContext context,
				ObjectProvider<SecurityWebFilterChain> chains, ObjectProvider<ServerHttpSecurity> http) {
			return new ReactiveEndpointChain((ServerWebExchangeMatcher) requestsTo(EndpointRoles.ENDPOINTS, "reactive"),
					(ServerWebExchangeMatcher) requestsTo(List.of(EndpointRoles.PAGE), "reactive"),
					() -> chains.orderedStream().toList(), () -> basicLogin(http.getObject(), context));
		}

		private static SecurityWebFilterChain basicLogin(ServerHttpSecurity http, ApplicationContext context) {
			// Spring Security cannot build the chain for an application without users.
			if (Stream.of(ReactiveAuthenticationManager.class, ReactiveUserDetailsService.class)
				.allMatch((type) -> context.getBeanNamesForType(type).length == 0)) {
				http.authenticationManager((login) -> Mono.error(new BadCredentialsException("There are no users")));
			}
			return http.httpBasic(Customizer.withDefaults())
				.authorizeExchange((requests) -> requests.anyExchange().authenticated())
				.build();
		}

	}

	/**
	 * Matches if a key for roles is present, and none has "*". An empty value matches,
	 * too, and then fails startup, because an unset environment variable must not leave
	 * the endpoints open to readers.
	 */
	static class OnRoles implements Condition {

		@Override
		public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
			Binder binder = EnvironmentVariables.earlyBinder(context.getEnvironment());
			List<List<String>> lists = Stream.of("read-roles", "write-roles")
				.map((key) -> binder.bind("kafka-queue.security." + key, String[].class))
				.filter(BindResult::isBound)
				.map((roles) -> List.of(roles.get()))
				.toList();
			return !lists.isEmpty() && lists.stream().noneMatch(Roles::isAny);
		}

	}

}
