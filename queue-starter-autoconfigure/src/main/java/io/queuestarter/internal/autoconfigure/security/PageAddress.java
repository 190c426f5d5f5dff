package io.queuestarter.internal.autoconfigure.security;

import java.util.List;
import java.util.stream.Collectors;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Logs where the operators' page is, once the web server has its port. Only port and path
 * are named, because an instance does not know under which host name it is reached.
 *
 * @param context the application
 * @param pathKeys the keys whose paths its web server puts before the actuator's
 */
public record PageAddress(ApplicationContext context,
		List<String> pathKeys) implements ApplicationListener<ApplicationReadyEvent> {

	private static final Logger LOGGER = LoggerFactory.getLogger(PageAddress.class);

	@Override
	public void onApplicationEvent(ApplicationReadyEvent event) {
		Environment environment = this.context.getEnvironment();
		PathMappedEndpoints endpoints = this.context.getBeanProvider(PathMappedEndpoints.class).getIfAvailable();
		String path = (endpoints != null) ? endpoints.getPath(EndpointId.of(EndpointRoles.PAGE)) : null;
		String port = environment.getProperty("local.management.port");
		if (event.getApplicationContext().equals(this.context) && path != null && port != null) {
			List<String> keys = port.equals(environment.getProperty("local.server.port")) ? this.pathKeys
					: List.of("management.server.base-path");
			String base = keys.stream().map((key) -> path(environment, key)).collect(Collectors.joining());
			LOGGER.info("The page for operators is at {}{} on port {}", base, path, port);
		}
	}

	/** The path that a key sets: empty, or with a slash only at its start. */
	private static String path(Environment environment, String key) {
		String path = StringUtils.trimTrailingCharacter(environment.getProperty(key, "").strip(), '/');
		return (path.isEmpty() || path.startsWith("/")) ? path : "/" + path;
	}

}
