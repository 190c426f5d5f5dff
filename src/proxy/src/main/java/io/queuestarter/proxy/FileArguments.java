package io.queuestarter.proxy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;

import io.queuestarter.QueueConfigurationException;

/**
 * Treats each command-line argument without a leading {@code --} as a configuration file,
 * and fails startup if there is no such file.
 *
 * @param args all arguments
 */
record FileArguments(List<String> args) implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

	/**
	 * Returns the arguments for Spring Boot, with each file as an additional
	 * configuration location.
	 */
	String[] asOptions() {
		return this.args.stream()
			.map((arg) -> arg.startsWith("--") ? arg : "--spring.config.additional-location=file:" + arg)
			.toArray(String[]::new);
	}

	@Override
	public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
		this.args.stream().filter((arg) -> !arg.startsWith("--")).forEach((file) -> {
			if (!Files.isRegularFile(Path.of(file)) || !file.matches(".*\\.(ya?ml|properties)")) {
				throw new QueueConfigurationException("The argument '" + file + "' is no configuration file.",
						"Name an existing file that ends with .yml, .yaml or .properties.");
			}
		});
	}

	/** Runs the check before Spring Boot reads the files. */
	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

}
