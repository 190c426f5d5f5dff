package io.queuestarter.autoconfigure;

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
 */
record PageAddress(ApplicationContext context) implements ApplicationListener<ApplicationReadyEvent> {

	private static final Logger LOGGER = LoggerFactory.getLogger(PageAddress.class);

	@Override
	public void onApplicationEvent(ApplicationReadyEvent event) {
		Environment environment = this.context.getEnvironment();
		PathMappedEndpoints endpoints = this.context.getBeanProvider(PathMappedEndpoints.class).getIfAvailable();
		String path = (endpoints != null) ? endpoints.getPath(EndpointId.of(EndpointRoles.PAGE)) : null;
		String port = environment.getProperty("local.management.port");
		if (event.getApplicationContext().equals(this.context) && path != null && port != null) {
			String base = port.equals(environment.getProperty("local.server.port")) ? serverPath(environment)
					: path(environment, "management.server.base-path");
			LOGGER.info("The page for operators is at {}{} on port {}", base, path, port);
		}
	}

	private String serverPath(Environment environment) {
		// The interface of a reactive context has another package in Spring Boot 3.
		boolean isReactive = this.context.containsBean("queueStarterRequestPathFilter");
		return isReactive ? path(environment, "spring.webflux.base-path")
				: path(environment, "server.servlet.context-path") + path(environment, "spring.mvc.servlet.path");
	}

	/** The path that a key sets: empty, or with a slash only at its start. */
	private static String path(Environment environment, String key) {
		String path = StringUtils.trimTrailingCharacter(environment.getProperty(key, "").strip(), '/');
		return (path.isEmpty() || path.startsWith("/")) ? path : "/" + path;
	}

}
