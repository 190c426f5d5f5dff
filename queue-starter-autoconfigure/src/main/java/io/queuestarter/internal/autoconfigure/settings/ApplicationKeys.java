package io.queuestarter.internal.autoconfigure.settings;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.context.properties.BoundConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;

import io.queuestarter.internal.base.names.Names;

/**
 * The keys that the application reads itself: by a placeholder, in a condition, or with
 * {@code ConfigurationProperties}. They are its own, however much they resemble ours.
 * Calls such as {@code System.getenv} cannot be seen. <em>Immutable after its
 * creation.</em>
 */
final class ApplicationKeys {

	private static final Logger LOGGER = LoggerFactory.getLogger(ApplicationKeys.class);

	private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([\\w.-]+)");

	/** Spring Boot reports a condition as {@code @ConditionalOnProperty (a.b=c) ...}. */
	private static final Pattern CONDITION = Pattern.compile("Property \\(([\\w.-]+)");

	/**
	 * Matches our own keys, and our block if it is indented into one of Spring's maps,
	 * which bind any key.
	 */
	private static final Pattern OURS = Pattern.compile("(spring\\.(.*\\.)?)?kafka-?queue\\..*");

	private final Set<String> names = new HashSet<>();

	ApplicationKeys(ConfigurableEnvironment environment) {
		for (PropertySource<?> source : environment.getPropertySources()) {
			EnvironmentVariables.namesIn(source).forEach((key) -> find(PLACEHOLDER, source.getProperty(key)));
		}
	}

	ApplicationKeys(ConfigurableApplicationContext context) {
		this(context.getEnvironment());
		Set<Class<?>> types = new HashSet<>();
		for (String name : context.getBeanNamesForType(Object.class, true, false)) {
			Class<?> type = context.getType(name, false);
			while (type != null && types.add(type)) {
				readAnnotations(type);
				type = type.getSuperclass();
			}
		}
		ConditionEvaluationReport.get(context.getBeanFactory())
			.getConditionAndOutcomesBySource()
			.values()
			.forEach((outcomes) -> outcomes.forEach((each) -> find(CONDITION, each.getOutcome().getMessage())));
		// This also binds those that are lazy.
		ConfigurationPropertiesBean.getAll(context);
		Stream.ofNullable(BoundConfigurationProperties.get(context))
			.flatMap((bound) -> bound.getAll().keySet().stream())
			.map(Object::toString)
			.filter(OURS.asMatchPredicate().negate())
			.forEach(this::add);
	}

	boolean contains(String key) {
		return this.names.contains(fold(key));
	}

	private void readAnnotations(Class<?> type) {
		try {
			Stream<AnnotatedElement> calls = Stream
				.<Executable>concat(Stream.of(type.getDeclaredConstructors()), Stream.of(type.getDeclaredMethods()))
				.flatMap((call) -> Stream.concat(Stream.of(call), Stream.of(call.getParameters())));
			Stream.concat(Stream.concat(Stream.of(type), Stream.of(type.getDeclaredFields())), calls)
				.flatMap((element) -> Stream.of(element.getDeclaredAnnotations()))
				.forEach((annotation) -> find(PLACEHOLDER, annotation));
		}
		catch (LinkageError ex) {
			LOGGER.debug("The annotations of {} cannot be read, because it needs a missing library", type, ex);
		}
	}

	private void find(Pattern pattern, @Nullable Object text) {
		pattern.matcher(String.valueOf(text)).results().forEach((found) -> add(found.group(1)));
	}

	private void add(String key) {
		this.names.add(fold(key));
	}

	/** The elements of a list count as the list. */
	private static String fold(String key) {
		return Names.fold(key.replaceFirst("(\\[\\d+]|_\\d+_?)$", ""));
	}

}
