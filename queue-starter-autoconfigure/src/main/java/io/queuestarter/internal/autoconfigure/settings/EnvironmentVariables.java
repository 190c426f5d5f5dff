package io.queuestarter.internal.autoconfigure.settings;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Bindable.BindRestriction;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.origin.OriginTrackedValue;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.autoconfigure.settings.VariableNames.Entry;
import io.queuestarter.internal.autoconfigure.settings.VariableNames.Match;

/**
 * Makes environment variables such as {@code
 * KAFKA_QUEUE_LISTENERS_TRIP_BILLING_DISPATCH_MAX_IN_FLIGHT} work, in which Spring Boot
 * cannot tell where the queue's id ends. Each variable is translated to its key, here
 * {@code kafka-queue.listeners.trip-billing.dispatch.max-in-flight}. The keys go into a
 * property source with the precedence of the variables. <em>Immutable after its
 * creation.</em>
 * <p>
 * Spring Boot refuses unknown keys neither among variables nor among system properties.
 * So this class repeats those that have the form of a key in a source that it checks.
 * {@link WrongKeys} checks the other variables.
 */
public final class EnvironmentVariables implements ConfigurationPropertiesBindHandlerAdvisor {

	private static final String SOURCE = "kafka-queue keys of ";

	/** The key of each variable, by the variable's name. */
	private final Map<String, Match> matches = new TreeMap<>();

	/**
	 * Our block, and the sections that a variable such as {@code KAFKA_QUEUE_DLQ} gives a
	 * value.
	 */
	private final Set<String> sectionsWithValue = new TreeSet<>(Set.of(VariableNames.PREFIX));

	/** The words of each variable that has our prefix, but is no setting. */
	private final List<List<String>> unknown = new ArrayList<>();

	private final VariableNames names;

	public EnvironmentVariables(ConfigurableEnvironment environment) {
		this(environment.getPropertySources());
		for (PropertySource<?> source : environment.getPropertySources()) {
			if (source instanceof SystemEnvironmentPropertySource
					|| source.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME)) {
				exposeKeys(source, environment.getPropertySources());
			}
		}
	}

	private EnvironmentVariables(MutablePropertySources sources) {
		this.names = new VariableNames(keysOfOtherSources(sources), new HashMap<>());
		for (PropertySource<?> source : sources) {
			if (source instanceof SystemEnvironmentPropertySource variables) {
				Map<String, Object> keys = translate(variables);
				if (!keys.isEmpty()) {
					sources.addBefore(source.getName(),
							new OriginTrackedMapPropertySource(SOURCE + source.getName(), keys));
				}
			}
		}
	}

	/**
	 * Repeats our keys in a source that Spring Boot checks for unknown ones. A variable
	 * is ours only under one of our sections.
	 */
	private static void exposeKeys(PropertySource<?> source, MutablePropertySources sources) {
		Map<String, Object> keys = new LinkedHashMap<>();
		for (String key : namesIn(source)) {
			Object value = VariableNames.hasPrefix(key) ? source.getProperty(key) : null;
			ConfigurationPropertyName name = ConfigurationPropertyName.adapt(key, '.');
			if (value != null && name.getNumberOfElements() > 1 && (!(source instanceof SystemEnvironmentPropertySource)
					|| VariableNames.isSection(name.getElement(1, Form.UNIFORM)))) {
				keys.put(key,
						Objects.requireNonNull(OriginTrackedValue.of(value, PropertySourceOrigin.get(source, key))));
			}
		}
		String copy = SOURCE + source.getName() + ", as written";
		sources.remove(copy);
		if (!keys.isEmpty()) {
			sources.addAfter(source.getName(), new OriginTrackedMapPropertySource(copy, keys));
		}
	}

	/** The keys of a source; none if it cannot list them. */
	static List<String> namesIn(PropertySource<?> source) {
		try {
			return (source instanceof EnumerablePropertySource<?> keys) ? List.of(keys.getPropertyNames()) : List.of();
		}
		catch (IllegalStateException ex) {
			// A composite source throws if one of its parts cannot list its keys.
			return List.of();
		}
	}

	/**
	 * Removes the prefix that {@code SpringApplication.setEnvironmentPrefix} gives all
	 * variables. Returns null for a variable of another application.
	 */
	static @Nullable String nameOf(String key, PropertySource<?> source) {
		// Spring Boot 3 and 4 declare this method in different interfaces.
		Method getter = (source instanceof SystemEnvironmentPropertySource)
				? ReflectionUtils.findMethod(source.getClass(), "getPrefix") : null;
		Object prefix = (getter != null) ? ReflectionUtils
			.invokeMethod(ClassUtils.getInterfaceMethodIfPossible(getter, source.getClass()), source) : null;
		if (prefix == null || VariableNames.words(key) != null) {
			return key;
		}
		List<String> words = VariableNames.after(prefix.toString(), List.of(key.split("_", -1)));
		return (words != null) ? String.join("_", words) : null;
	}

	/**
	 * Reads settings before this bean exists, as conditions must. The environment stays
	 * as it is, because later files can still change how a queue's id is spelled.
	 * @param environment the configuration
	 * @return a binder that sees the translated variables
	 */
	public static Binder earlyBinder(Environment environment) {
		MutablePropertySources sources = new MutablePropertySources(
				((ConfigurableEnvironment) environment).getPropertySources());
		new EnvironmentVariables(sources);
		return new Binder(ConfigurationPropertySources.from(sources), new PropertySourcesPlaceholdersResolver(sources));
	}

	/**
	 * Returns the {@code kafka-queue} keys of all sources other than environment
	 * variables.
	 */
	private static List<ConfigurationPropertyName> keysOfOtherSources(MutablePropertySources sources) {
		List<ConfigurationPropertyName> otherKeys = new ArrayList<>();
		for (PropertySource<?> source : sources) {
			if (!(source instanceof SystemEnvironmentPropertySource) && !source.getName().startsWith(SOURCE)
					&& ConfigurationPropertySource.from(source) instanceof IterableConfigurationPropertySource names) {
				names.stream().filter(VariableNames.ROOT::isAncestorOf).forEach(otherKeys::add);
			}
		}
		return otherKeys;
	}

	private Map<String, Object> translate(SystemEnvironmentPropertySource variables) {
		Map<String, Object> keys = new LinkedHashMap<>();
		for (String variable : new TreeSet<>(List.of(variables.getPropertyNames()))) {
			String name = Objects.requireNonNullElse(nameOf(variable, variables), "");
			List<String> words = VariableNames.words(name);
			Object value = variables.getSource().get(variable);
			if (words == null || words.isEmpty() || value == null) {
				continue;
			}
			// After Spring Boot's own form of the prefix, KAFKAQUEUE, a '_' in the name
			// of a topic means a dot. Otherwise it means a dash.
			Match match = this.names.match(words, name.toUpperCase(Locale.ROOT).startsWith("KAFKAQUEUE") ? "." : "-");
			if (match != null) {
				this.matches.put(variable, match);
				Object tracked = Objects
					.requireNonNull(OriginTrackedValue.of(value, PropertySourceOrigin.get(variables, variable)));
				// A variable with the application's prefix overrides one without.
				keys.merge(match.key(), tracked, (earlier, same) -> name.equals(variable) ? earlier : tracked);
			}
			else if (words.size() == 1 && VariableNames.isSection(words.get(0))) {
				this.sectionsWithValue.add(VariableNames.PREFIX + "." + words.get(0));
			}
			else {
				this.unknown.add(WrittenKey.wordsOf(name));
			}
		}
		return keys;
	}

	/** The setting that a variable was translated to, or null. */
	@Nullable Match matchOf(String variable) {
		return this.matches.get(variable);
	}

	/** The setting that the words after our prefix spell, or null. */
	@Nullable Match match(List<String> words) {
		return new VariableNames(this.names.keysOfOtherSources(), new HashMap<>(this.names.chosenSpellings()))
			.match(words, "-");
	}

	/**
	 * Returns the variables that configure a queue; none if another source also has keys
	 * for that queue.
	 */
	List<String> onlySourcesOf(String id) {
		return this.matches.entrySet()
			.stream()
			.filter((match) -> match.getValue().entries().stream().anyMatch((entry) -> entry.isOnlySourceOf(id)))
			.map(Map.Entry::getKey)
			.toList();
	}

	/** Whether a variable begins with this key, but is no setting. */
	boolean hasUnknownUnder(String key) {
		return this.unknown.stream().anyMatch((words) -> VariableNames.after(key, words) != null);
	}

	/**
	 * Keeps Spring Boot from binding a translated variable a second time, under its own
	 * spelling of the queue, lane or topic. It also hides a variable with the name of our
	 * block or of a section, which may be the application's own.
	 */
	@Override
	public BindHandler apply(BindHandler handler) {
		List<Entry> entries = this.matches.values().stream().flatMap((match) -> match.entries().stream()).toList();
		Set<String> sections = this.sectionsWithValue;
		return new AbstractBindHandler(handler) {

			@Override
			public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target,
					BindContext context) {
				if (sections.contains(name.toString())) {
					return super.onStart(name, target.withBindRestrictions(BindRestriction.NO_DIRECT_PROPERTY),
							context);
				}
				return entries.stream().anyMatch((entry) -> entry.isRepeatedBy(name, target.getType().resolve())) ? null
						: super.onStart(name, target, context);
			}

		};
	}

}
