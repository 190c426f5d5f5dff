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
import io.queuestarter.internal.autoconfigure.settings.InvisibleCharacters;
import io.queuestarter.internal.autoconfigure.settings.KeyOrigins;

/**
 * A snapshot of the proxy's configuration files. It can read the files again from the
 * same locations, check them for common mistakes, and compare itself with an earlier
 * snapshot.
 *
 * @param environment the files together with arguments and environment variables
 * @param values the keys and values of each file, by a description of that file
 */
record ConfigurationFiles(ConfigurableEnvironment environment, Map<String, Map<String, String>> values) {

	/** The property sources that are not files. A new snapshot reuses them. */
	private static final Set<String> NON_FILE_SOURCES = Set.of("commandLineArgs", "spring.application.json",
			"systemProperties", "systemEnvironment", "random", "defaultProperties");

	private static final Pattern QUEUE_KEYS = Pattern.compile("(?i)kafka-?queue\\.listeners\\b.*");

	private static final Pattern STARTER_KEYS = Pattern.compile("(?i)kafka-?queue\\..*");

	/**
	 * Matches a {@code push.url} that is neither below {@code kafka-queue} nor in an
	 * {@code x-} template for YAML anchors.
	 */
	private static final Pattern MISPLACED_PUSH_URL = Pattern.compile("(?i)(?!kafka-?queue\\.|x-).*\\bpush\\.url");

	/** Matches the keys whose changes apply without a restart. */
	private static final Pattern RELOADABLE_KEYS = Pattern.compile(
			"(?i)(kafka-?queue\\.(listeners|defaults)|spring\\.(config|ssl\\.bundle|security\\.oauth2\\.client))\\b.*");

	/**
	 * Matches the keys that configure something. Other keys are only used in
	 * placeholders.
	 */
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
			.filter((source) -> NON_FILE_SOURCES.contains(source.getName()))
			.forEach(next.getPropertySources()::addLast);
		ConfigurationPropertySources.attach(next);
		ConfigDataEnvironmentPostProcessor.applyTo(next);
		return of(next);
	}

	/**
	 * Throws if a file that defined queues is now missing or empty, because it may just
	 * be being replaced, and its queues must not stop for that. A file counts as removed
	 * on purpose if the imports have changed, or if a wildcard had found it.
	 */
	void refuseMissingFiles(ConfigurationFiles before) {
		List<String> present = this.values.keySet().stream().map(ConfigurationFiles::nameOf).toList();
		boolean hasOtherImports = !present.isEmpty() && Stream.concat(keys(), before.keys())
			.anyMatch((key) -> key.startsWith("spring.config.") && !valuesOf(key).equals(before.valuesOf(key)));
		before.values.forEach((file, keys) -> {
			boolean isRemovedOnPurpose = hasOtherImports || file.contains("*/");
			if (!present.contains(nameOf(file)) && !isRemovedOnPurpose
					&& keys.keySet().stream().anyMatch(QUEUE_KEYS.asMatchPredicate())) {
				throw new QueueConfigurationException(nameOf(file) + " is missing or empty.",
						"Restore it. To remove all its queues, keep any other key in the file.");
			}
		});
	}

	/**
	 * Rejects mistakes that Spring Boot accepts: invisible characters in keys, a wrongly
	 * indented queue, and unresolved placeholders. They would remove queues, or read a
	 * topic again under another group.
	 */
	void refuseMistakes() {
		InvisibleCharacters.inKeys(this.environment).ifPresent((problem) -> {
			throw new QueueConfigurationException(problem, InvisibleCharacters.FIX);
		});
		keys().sorted().forEach((key) -> {
			if (MISPLACED_PUSH_URL.matcher(key).matches()) {
				throw new QueueConfigurationException(
						KeyOrigins.of(key, this.environment) + " is not below kafka-queue.listeners.",
						"Correct the indentation or the spelling. A template for YAML anchors must start with 'x-'.");
			}
			if (STARTER_KEYS.matcher(key).matches() && valuesOf(key).get(0).contains("${")) {
				requireResolved(key);
			}
		});
	}

	private void requireResolved(String key) {
		try {
			this.environment.getProperty(key);
		}
		catch (IllegalArgumentException ex) {
			throw new QueueConfigurationException(KeyOrigins.of(key, this.environment)
					+ " has a placeholder without a value: " + ex.getMessage() + ".",
					"Set the variable, or give a default as in ${NAME:default}.");
		}
	}

	/** Changed keys that apply only after a restart. */
	List<String> needingRestart(ConfigurationFiles atStartup) {
		return Stream.concat(keys(), atStartup.keys())
			.distinct()
			.filter(SETTINGS.asMatchPredicate().and(RELOADABLE_KEYS.asMatchPredicate().negate()))
			.filter((key) -> !valuesOf(key).equals(atStartup.valuesOf(key)))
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
		return this.values.isEmpty() ? "The file"
				: this.values.keySet()
					.stream()
					.map(ConfigurationFiles::nameOf)
					.distinct()
					.collect(Collectors.joining(", "));
	}

	private static String nameOf(String description) {
		return description.replaceFirst("^Config resource '[^\\[]*\\[(.*?)]'.*", "$1");
	}

}
