package io.queuestarter.internal.autoconfigure.settings;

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
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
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

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.VariableNames.Entry;
import io.queuestarter.internal.autoconfigure.settings.VariableNames.Match;
import io.queuestarter.internal.base.names.Names;

/**
 * Makes environment variables such as {@code
 * KAFKA_QUEUE_LISTENERS_TRIP_BILLING_DISPATCH_MAX_IN_FLIGHT} work, in which Spring Boot
 * cannot tell where the queue's id ends. Each variable is translated to its key, here
 * {@code kafka-queue.listeners.trip-billing.dispatch.max-in-flight}. The keys go into a
 * property source with the precedence of the variables. <em>Immutable after its
 * creation.</em>
 * <p>
 * Spring Boot refuses unknown keys neither among variables nor among system properties,
 * so this class does. It only logs a variable that may be the application's own, such as
 * {@code KAFKA_QUEUE_NAME}, or that Kubernetes sets for a service.
 */
public final class EnvironmentVariables implements ConfigurationPropertiesBindHandlerAdvisor {

	private static final Logger LOGGER = LoggerFactory.getLogger(EnvironmentVariables.class);

	private static final String SOURCE = "kafka-queue keys of ";

	/**
	 * Matches the words after our prefix, joined without separators, if the variable can
	 * only be meant for us: it is for queues, or has the name of a removed setting.
	 * Misplaced roles are left to {@link IgnoredRoles}.
	 */
	private static final Pattern MEANT_FOR_US = Pattern.compile("(defaults|listeners)(?!security).+|requireunits"
			+ "|sendtypemapping|endpointsstandardjson|metricslegacynames"
			+ "|compatibility(interceptorsseebytes|spacesingroup)");

	/** Matches the variables that Kubernetes sets for a service. */
	private static final Pattern OF_KUBERNETES = Pattern
		.compile(".*_(SERVICE_HOST|SERVICE_PORT_.+|PORT|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_ADDR)?)");

	/**
	 * Matches an element of the removed list {@code retry.topics}, which would pass for a
	 * setting of a queue with an id such as {@code billing-retry-topics-0}.
	 */
	private static final Pattern RETRY_TOPIC = Pattern.compile("(?i).*_retry_*topics_+\\d+_+delay");

	/** The key of each variable, by the variable's name. */
	private final Map<String, Match> matches = new TreeMap<>();

	/** The variables that have our prefix, but match no setting. */
	private final Set<String> unknown = new TreeSet<>();

	public EnvironmentVariables(ConfigurableEnvironment environment) {
		this(environment.getPropertySources());
		this.unknown.forEach((variable) -> refuseOrLog(variable, environment.getPropertySources()));
		exposeSystemProperties(environment.getPropertySources());
	}

	private EnvironmentVariables(MutablePropertySources sources) {
		VariableNames names = new VariableNames(keysOfOtherSources(sources), new HashMap<>());
		for (PropertySource<?> source : sources) {
			if (source instanceof SystemEnvironmentPropertySource variables) {
				Map<String, Object> keys = translate(variables, names);
				if (!keys.isEmpty()) {
					sources.addBefore(source.getName(),
							new OriginTrackedMapPropertySource(SOURCE + source.getName(), keys));
				}
			}
		}
	}

	private static void refuseOrLog(String variable, MutablePropertySources sources) {
		List<String> words = Objects.requireNonNull(VariableNames.words(variable));
		String suggestion = KeySuggestion.forVariable(words);
		String advice = suggestion.isEmpty() ? " A valid one is KAFKA_QUEUE_LISTENERS_<ID>_DISPATCH_MAX_IN_FLIGHT"
				: suggestion;
		if (isInPlaceholder(variable, sources)) {
			return;
		}
		if (MEANT_FOR_US.matcher(Names.fold(String.join("", words))).matches()
				&& !OF_KUBERNETES.matcher(variable).matches()) {
			throw new QueueConfigurationException(
					"Environment variable " + variable + " is set, but there is no such setting.",
					KeySuggestion.ADVICE + suggestion);
		}
		LOGGER.warn("Environment variable {} is no setting of kafka-queue and has no effect; correct or remove it.{}",
				variable, advice);
	}

	/** Whether a value of the configuration refers to a variable. */
	private static boolean isInPlaceholder(String variable, MutablePropertySources sources) {
		Pattern placeholder = Pattern.compile("\\$\\{" + Pattern.quote(variable) + "[:}]");
		for (PropertySource<?> source : sources) {
			if (source instanceof EnumerablePropertySource<?> keys && Stream.of(MisplacedKeys.namesIn(keys))
				.anyMatch((key) -> placeholder.matcher(String.valueOf(keys.getProperty(key))).find())) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Repeats our system properties in a source that Spring Boot checks for unknown keys.
	 * Those of {@code security} are left to {@link IgnoredRoles}.
	 */
	private static void exposeSystemProperties(MutablePropertySources sources) {
		String name = StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME;
		if (!(sources.get(name) instanceof EnumerablePropertySource<?> system)) {
			return;
		}
		ConfigurationPropertyName prefix = ConfigurationPropertyName.of(VariableNames.PREFIX);
		Map<String, Object> keys = new LinkedHashMap<>();
		for (String key : system.getPropertyNames()) {
			ConfigurationPropertyName adapted = ConfigurationPropertyName.adapt(key, '.');
			Object value = system.getProperty(key);
			if (value != null && prefix.isAncestorOf(adapted) && !prefix.append("security").isAncestorOf(adapted)) {
				keys.put(key,
						Objects.requireNonNull(OriginTrackedValue.of(value, PropertySourceOrigin.get(system, key))));
			}
		}
		sources.remove(SOURCE + name);
		if (!keys.isEmpty()) {
			sources.addAfter(name, new OriginTrackedMapPropertySource(SOURCE + name, keys));
		}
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
		ConfigurationPropertyName prefix = ConfigurationPropertyName.of(VariableNames.PREFIX);
		List<ConfigurationPropertyName> otherKeys = new ArrayList<>();
		for (PropertySource<?> source : sources) {
			if (!(source instanceof SystemEnvironmentPropertySource) && !source.getName().startsWith(SOURCE)
					&& ConfigurationPropertySource.from(source) instanceof IterableConfigurationPropertySource names) {
				names.stream().filter(prefix::isAncestorOf).forEach(otherKeys::add);
			}
		}
		return otherKeys;
	}

	private Map<String, Object> translate(SystemEnvironmentPropertySource variables, VariableNames names) {
		Map<String, Object> keys = new LinkedHashMap<>();
		for (String variable : new TreeSet<>(List.of(variables.getPropertyNames()))) {
			List<String> words = VariableNames.words(variable);
			Object value = variables.getSource().get(variable);
			if (words == null || words.isEmpty() || value == null) {
				continue;
			}
			// After Spring Boot's own form of the prefix, KAFKAQUEUE, a '_' in the name
			// of a topic means a dot. Otherwise it means a dash.
			Match match = names.match(words, variable.toUpperCase(Locale.ROOT).startsWith("KAFKAQUEUE") ? "." : "-");
			if (match != null && !RETRY_TOPIC.matcher(variable).matches()) {
				this.matches.put(variable, match);
				keys.putIfAbsent(match.key(), Objects
					.requireNonNull(OriginTrackedValue.of(value, PropertySourceOrigin.get(variables, variable))));
			}
			else {
				this.unknown.add(variable);
			}
		}
		return keys;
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

	/**
	 * Keeps Spring Boot from binding a translated variable a second time, under its own
	 * spelling of the queue, lane or topic.
	 */
	@Override
	public BindHandler apply(BindHandler handler) {
		List<Entry> entries = this.matches.values().stream().flatMap((match) -> match.entries().stream()).toList();
		return entries.isEmpty() ? handler : new AbstractBindHandler(handler) {

			@Override
			public <T> @Nullable Bindable<T> onStart(ConfigurationPropertyName name, Bindable<T> target,
					BindContext context) {
				return entries.stream().anyMatch((entry) -> entry.isRepeatedBy(name, target.getType().resolve())) ? null
						: super.onStart(name, target, context);
			}

		};
	}

}
