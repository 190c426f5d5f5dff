package io.queuestarter.internal.spring.compat;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.origin.OriginTrackedValue;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

import io.queuestarter.internal.base.names.Names;

/**
 * Finds deprecated {@code kafka-queue} keys in the environment, and keeps binding from
 * rejecting them as unknown. A <em>scope</em> is a prefix under which a key can be set:
 * that of the defaults, a queue or a lane.
 * <p>
 * The value of a renamed key is added under the new name, in a property source directly
 * behind its own. So it keeps its precedence over other sources, but the new key wins
 * within the same source. <em>Immutable after its creation.</em>
 */
public final class DeprecatedKeys implements ConfigurationPropertiesBindHandlerAdvisor {

	static final String DEFAULTS = "kafka-queue.defaults";

	private static final String SOURCE = "deprecated kafka-queue keys";

	/** What may follow a key whose value is a list. */
	private static final List<String> FIRST_ELEMENTS = List.of("", "[0]", "[0].delay");

	private final ConfigurableEnvironment environment;

	/** For each deprecated key in use, the property that applies. */
	private final Map<ConfigurationPropertyName, ConfigurationProperty> used = new HashMap<>();

	/** Adds the new names to an environment, and reports the deprecated keys in use. */
	public DeprecatedKeys(ConfigurableEnvironment environment, Deprecations deprecations) {
		this.environment = environment;
		List<String> queues = Stream.concat(Stream.of(DEFAULTS), queues().values().stream()).toList();
		List<String> lanes = queues.stream().flatMap((queue) -> lanes(queue).values().stream()).toList();
		List<String> scopes = Stream.concat(queues.stream(), lanes.stream()).toList();
		environment.getPropertySources().forEach((source) -> rename(source, scopes, deprecations));
		// A lane exists only if one of its keys is bound. Add an empty key, so that a
		// lane with only deprecated keys does not vanish.
		Map<String, Object> kept = new LinkedHashMap<>();
		lanes.stream()
			.filter((lane) -> this.used.keySet().stream().anyMatch(name(lane)::isAncestorOf))
			.forEach((lane) -> kept.put(lane + ".values", ""));
		if (!kept.isEmpty()) {
			environment.getPropertySources().addLast(new MapPropertySource(SOURCE, kept));
		}
	}

	/** The names of all deprecated keys, without a scope. */
	public static List<String> names() {
		return DeprecatedKey.ALL.stream().map(DeprecatedKey::name).toList();
	}

	private void rename(PropertySource<?> source, List<String> scopes, Deprecations deprecations) {
		ConfigurationPropertySource properties = ConfigurationPropertySource.from(source);
		if (properties == null || source instanceof PropertySource.StubPropertySource) {
			return;
		}
		Map<String, Object> renamed = new LinkedHashMap<>();
		List<DeprecatedKey> candidates = candidatesIn(properties);
		for (String scope : scopes) {
			for (DeprecatedKey key : candidates) {
				String full = scope + "." + key.name();
				FIRST_ELEMENTS.stream()
					.flatMap((element) -> Stream.ofNullable(properties.getConfigurationProperty(name(full + element))))
					.findFirst()
					.ifPresent((property) -> {
						this.used.putIfAbsent(name(full), property);
						deprecations.add(full + " (" + property.getOrigin() + ")", key.advice());
						if (key.replacement() != null) {
							renamed.put(scope + "." + key.replacement(), Objects
								.requireNonNull(OriginTrackedValue.of(property.getValue(), property.getOrigin())));
						}
					});
			}
		}
		if (!renamed.isEmpty()) {
			this.environment.getPropertySources()
				.addAfter(source.getName(),
						new OriginTrackedMapPropertySource(SOURCE + " of " + source.getName(), renamed));
		}
	}

	/**
	 * The deprecated keys that a source may contain. They are narrowed down first,
	 * because trying each key for hundreds of queues would take seconds.
	 */
	private static List<DeprecatedKey> candidatesIn(ConfigurationPropertySource source) {
		if (!(source instanceof IterableConfigurationPropertySource iterable)) {
			boolean lacksOurKeys = source
				.containsDescendantOf(name("kafka-queue")) == ConfigurationPropertyState.ABSENT;
			return lacksOurKeys ? List.of() : DeprecatedKey.ALL;
		}
		String names = Names.fold(iterable.stream().map(Object::toString).collect(Collectors.joining()));
		return DeprecatedKey.ALL.stream().filter((key) -> names.contains(Names.fold(key.name()))).toList();
	}

	boolean areUsed() {
		return !this.used.isEmpty();
	}

	/** Prefixes of the keys of queues, by id. */
	Map<String, String> queues() {
		return entries("kafka-queue.listeners");
	}

	/** Prefixes of the keys of a queue's lanes, by name. */
	Map<String, String> lanes(String queue) {
		return entries(queue + ".lanes.named");
	}

	/**
	 * The prefix of each entry of a map property, by name. Keeps the case of each name,
	 * as binding a map does.
	 */
	private Map<String, String> entries(String map) {
		ConfigurationPropertyName root = name(map);
		int depth = root.getNumberOfElements();
		Map<String, String> entries = new LinkedHashMap<>();
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(this.environment)) {
			if (source instanceof IterableConfigurationPropertySource names) {
				names.stream().filter(root::isAncestorOf).forEach((name) -> {
					String key = name.getElement(depth, ConfigurationPropertyName.Form.ORIGINAL);
					entries.putIfAbsent(key,
							map + (name.chop(depth + 1).isLastElementIndexed() ? "[" + key + "]" : "." + key));
				});
			}
		}
		return entries;
	}

	private static ConfigurationPropertyName name(String key) {
		return ConfigurationPropertyName.adapt(key, '.');
	}

	/** The full name of a deprecated key in the first scope that sets it. */
	Optional<String> find(List<String> scopes, String key) {
		return scopes.stream()
			.map((scope) -> scope + "." + key)
			.filter((full) -> this.used.containsKey(name(full)))
			.findFirst();
	}

	<T> Optional<T> value(List<String> scopes, String key, Bindable<T> type) {
		return find(scopes, key).map((full) -> Binder.get(this.environment).bind(name(full), type))
			.filter(BindResult::isBound)
			.map(BindResult::get);
	}

	/** A key that {@link #find} returned, followed by its origin, for messages. */
	String source(String full) {
		return full + " (" + Objects.requireNonNull(this.used.get(name(full))).getOrigin() + ")";
	}

	private boolean isUsed(ConfigurationPropertyName name) {
		return this.used.keySet()
			.stream()
			.anyMatch((key) -> key.equals(name)
					|| (key.isAncestorOf(name) && name.isNumericIndex(key.getNumberOfElements())));
	}

	@Override
	public BindHandler apply(BindHandler handler) {
		return this.used.isEmpty() ? handler : new Accepting(handler);
	}

	/** Fails for unbound properties only if they are not deprecated keys. */
	private final class Accepting extends AbstractBindHandler {

		Accepting(BindHandler parent) {
			super(parent);
		}

		@Override
		public void onFinish(ConfigurationPropertyName name, Bindable<?> target, BindContext context,
				@Nullable Object result) throws Exception {
			try {
				super.onFinish(name, target, context, result);
			}
			catch (UnboundConfigurationPropertiesException ex) {
				Set<ConfigurationProperty> unknown = new TreeSet<>(ex.getUnboundProperties());
				unknown.removeIf((property) -> isUsed(property.getName()));
				if (!unknown.isEmpty()) {
					throw new UnboundConfigurationPropertiesException(unknown);
				}
			}
		}

	}

}
