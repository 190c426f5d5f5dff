package io.queuestarter.proxy;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Properties;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.web.servlet.function.RequestPredicates;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/**
 * Delivers Kafka records to HTTP and gRPC services.
 *
 * @since 0.1.0
 */
@SpringBootApplication(proxyBeanMethods = false)
public class QueueProxy {

	/**
	 * Starts the proxy.
	 * @param args configuration files, and properties in the form {@code --name=value}
	 * @throws IOException if the jar is damaged
	 */
	public static void main(String[] args) throws IOException {
		// With two cores, the common pool has only one thread, and the JDK's HTTP client
		// would then start a thread for each response.
		System.getProperties()
			.putIfAbsent("java.util.concurrent.ForkJoinPool.common.parallelism",
					Integer.toString(Math.max(2, Runtime.getRuntime().availableProcessors() - 1)));
		Properties defaults = PropertiesLoaderUtils
			.loadProperties(new ClassPathResource("defaults.properties", QueueProxy.class));
		SpringApplication application = new SpringApplication(QueueProxy.class);
		application.setDefaultProperties(defaults);
		application.addInitializers((context) -> Access.addDefaults(context.getEnvironment()));
		application.addInitializers((context) -> ConfigurationFiles.of(context.getEnvironment()).refuseMistakes());
		FileArguments files = new FileArguments(List.of(args));
		application.addListeners(files);
		application.run(files.asOptions());
	}

	@Bean
	RouterFunction<ServerResponse> home(PathMappedEndpoints endpoints) {
		String page = endpoints.getPath(EndpointId.of("queueui"));
		return RouterFunctions.route(RequestPredicates.GET("/"),
				(request) -> (page != null) ? ServerResponse.temporaryRedirect(URI.create(page.substring(1))).build()
						: ServerResponse.notFound().build());
	}

}
