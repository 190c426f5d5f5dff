package io.queuestarter.proxy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;

import io.queuestarter.QueueConfigurationException;

/**
 * The configuration at one moment, from the same locations as at startup.
 *
 * @param environment the files together with arguments and environment variables
 * @param values the keys and values of each file, by a description of that file
 */
record ConfigurationFiles(ConfigurableEnvironment environment, Map<String, Map<String, String>> values) {

	private static final Set<String> NO_FILES = Set.of("commandLineArgs", "spring.application.json", "systemProperties",
			"systemEnvironment", "random", "defaultProperties");

	private static final Pattern QUEUES = Pattern.compile("(?i)kafka-?queue\\.listeners\\b.*");

	private static final Pattern FOLLOWED = Pattern.compile(
			"(?i)(kafka-?queue\\.(listeners|defaults)|spring\\.(config|ssl\\.bundle|security\\.oauth2\\.client))\\b.*");

	/** Other keys are only used in placeholders. */
	private static final Pattern SETTINGS = Pattern
		.compile("(?i)(kafka-?queue|logging|management|resilience4j|server|spring)\\..*");

	/** The files as an environment has read them. */
	static ConfigurationFiles of(ConfigurableEnvironment environment) {
		Map<String, Map<String, String>> values = new LinkedHashMap<>();
		for (PropertySource<?> source : environment.getPropertySources()) {
			if (source.getName().startsWith("Config ") && source instanceof EnumerablePropertySource<?> file) {
				values.put(file.getName(), Stream.of(file.getPropertyNames())
					.collect(Collectors.toMap(Function.identity(), (key) -> String.valueOf(file.getProperty(key)))));
			}
		}
		return new ConfigurationFiles(environment, values);
	}

	/** Reads the files again. Throws if one is missing or has a syntax error. */
	ConfigurationFiles readAgain() {
		ConfigurableEnvironment next = new StandardEnvironment();
		this.environment.getPropertySources()
			.stream()
			.filter((source) -> NO_FILES.contains(source.getName()))
			.forEach(next.getPropertySources()::addLast);
		ConfigurationPropertySources.attach(next);
		ConfigDataEnvironmentPostProcessor.applyTo(next);
		return of(next);
	}

	/** A file that is being replaced may be missing or empty for a while. */
	void refuseLoss(ConfigurationFiles before) {
		boolean hasQueues = keys().anyMatch(QUEUES.asMatchPredicate());
		List<String> lost = before.values.keySet()
			.stream()
			.filter((file) -> !this.values.containsKey(file))
			.map(ConfigurationFiles::nameOf)
			.toList();
		if (!hasQueues && !lost.isEmpty() && before.keys().anyMatch(QUEUES.asMatchPredicate())) {
			throw new QueueConfigurationException(String.join(", ", lost) + " is missing or empty.",
					"Restore it. To remove all queues, keep any other key in the file.");
		}
	}

	/** Changed keys that apply only after a restart. */
	List<String> needingRestart(ConfigurationFiles started) {
		return Stream.concat(keys(), started.keys())
			.distinct()
			.filter(SETTINGS.asMatchPredicate().and(FOLLOWED.asMatchPredicate().negate()))
			.filter((key) -> !valuesOf(key).equals(started.valuesOf(key)))
			.sorted()
			.toList();
	}

	private Stream<String> keys() {
		return this.values.values().stream().flatMap((file) -> file.keySet().stream());
	}

	private List<String> valuesOf(String key) {
		return this.values.values().stream().map((file) -> file.get(key)).filter(Objects::nonNull).toList();
	}

	/** Names of the files, for messages. */
	String names() {
		return this.values.keySet()
			.stream()
			.map(ConfigurationFiles::nameOf)
			.distinct()
			.collect(Collectors.joining(", "));
	}

	private static String nameOf(String description) {
		return description.replaceFirst("^Config resource '[^\\[]*\\[(.*?)]'.*", "$1");
	}

}
