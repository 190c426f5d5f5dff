package io.queuestarter.proxy;

import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.env.DefaultPropertiesPropertySource;
import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.intercept.AuthorizationFilter;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;

/**
 * Secures the proxy's actuator endpoints. Without {@code spring.security.user.password},
 * everybody may read and nobody may write. With it, everything except health probes and
 * Prometheus needs a login with HTTP Basic.
 */
@Configuration(proxyBeanMethods = false)
class Access {

	private static final Logger LOGGER = LoggerFactory.getLogger(Access.class);

	private static final String PASSWORD = "spring.security.user.password";

	private static final String READ_ROLES = "kafka-queue.security.read-roles";

	private static final String WRITE_ROLES = "kafka-queue.security.write-roles";

	/** The user always has this role, beside those that are configured. */
	private static final String ROLE = "PROXY_USER";

	/**
	 * Switches the write operations on if there is a user. Otherwise they stay off, so
	 * that the web page does not offer them. Unless roles are configured, the user is the
	 * operator, and our own chain guards the reading.
	 */
	static void addDefaults(ConfigurableEnvironment environment) {
		if (!hasUser(environment)) {
			return;
		}
		DefaultPropertiesPropertySource.addOrMerge(
				Map.of("management.endpoint.queues.access", "unrestricted", "management.endpoint.queuedlq.access",
						"unrestricted", "management.endpoint.queuejobs.access", "unrestricted",
						"management.endpoint.health.show-details", "when-authorized"),
				environment.getPropertySources());
		Binder binder = EnvironmentVariables.earlyBinder(environment);
		if (Stream.of(READ_ROLES, WRITE_ROLES).noneMatch((key) -> binder.bind(key, String[].class).isBound())) {
			DefaultPropertiesPropertySource.addOrMerge(Map.of(READ_ROLES, "*", WRITE_ROLES, ROLE),
					environment.getPropertySources());
		}
	}

	private static boolean hasUser(Environment environment) {
		return StringUtils.hasText(environment.getProperty(PASSWORD));
	}

	/**
	 * Provides the configured user. Spring Boot's own service would replace a plain
	 * password with a hash, whose check slows each request of the web page.
	 */
	@Bean
	UserDetailsService user(Environment environment) {
		String name = environment.getProperty("spring.security.user.name", "user");
		String password = environment.getProperty(PASSWORD, "");
		String[] roles = Binder.get(environment)
			.bind("spring.security.user.roles", String[].class)
			.orElse(new String[0]);
		return (given) -> {
			if (!StringUtils.hasText(password) || !given.equals(name)) {
				throw new UsernameNotFoundException("No such user");
			}
			return User.withUsername(name)
				.password(password.matches("\\{[a-z0-9]+}.+") ? password : "{noop}" + password)
				.roles(StringUtils.addStringToArray(roles, ROLE))
				.build();
		};
	}

	/**
	 * Sets the access rules. There are no sessions, because the next request may reach
	 * another instance.
	 */
	@Bean
	SecurityFilterChain endpoints(HttpSecurity http, Environment environment) {
		http.addFilterBefore(new BodyLimit(), AuthorizationFilter.class)
			.csrf(AbstractHttpConfigurer::disable)
			.logout(AbstractHttpConfigurer::disable)
			.requestCache(AbstractHttpConfigurer::disable)
			.sessionManagement((sessions) -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS));
		if (!hasUser(environment)) {
			LOGGER.info("The endpoints are read-only; to pause queues or merge dead letters, set {}", PASSWORD);
			return http
				.authorizeHttpRequests((requests) -> requests.requestMatchers(HttpMethod.GET)
					.permitAll()
					.requestMatchers(HttpMethod.HEAD)
					.permitAll()
					.anyRequest()
					.denyAll())
				.exceptionHandling(
						(errors) -> errors.authenticationEntryPoint((request, response, error) -> refuse(response)))
				.build();
		}
		return http.httpBasic(Customizer.withDefaults())
			.authorizeHttpRequests((requests) -> requests.dispatcherTypeMatchers(DispatcherType.ERROR)
				.permitAll()
				.requestMatchers(Access::isForm)
				.denyAll()
				.requestMatchers(EndpointRequest.to("health", "prometheus"))
				.permitAll()
				.anyRequest()
				.authenticated())
			.build();
	}

	private static void refuse(HttpServletResponse response) throws IOException {
		response.setStatus(HttpServletResponse.SC_FORBIDDEN);
		response.setContentType("application/problem+json");
		response.getWriter()
			.write("{\"status\":403,\"detail\":\"The proxy is read-only. Set " + PASSWORD + " and restart it.\"}");
	}

	/**
	 * Whether a browser posts something other than JSON. Denying that protects against
	 * CSRF: a browser also adds the login to a form of another site, but such a site
	 * cannot send JSON.
	 */
	private static boolean isForm(HttpServletRequest request) {
		return request.getMethod().equals("POST") && request.getHeader(HttpHeaders.ORIGIN) != null
				&& !String.valueOf(request.getContentType()).matches("application/([-\\w.]+\\+)?json(;.*)?");
	}

}
