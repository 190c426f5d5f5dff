package io.queuestarter.internal.autoconfigure.settings;

import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Quotes;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;
import io.queuestarter.internal.spring.listener.definition.AdoptedListener;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.setting.QueueProperties.Lane;

/**
 * Looks up the settings of one queue or lane by key, and checks their limits. The first
 * value found applies: lane property, queue property, annotation, default property,
 * built-in default. The value is then cached, and its origin is recorded for error
 * messages and the endpoint.
 * <p>
 * Two kinds of queue have no {@code QueueListener} annotation: an adopted listener, which
 * is a {@code KafkaListener} method that runs as a queue, and the queue of a dead-letter
 * listener. For them, derived values replace the annotation, and only some default
 * properties apply.
 */
final class SettingLookup {

	static final String SHUTDOWN_PHASE = "spring.lifecycle.timeout-per-shutdown-phase";

	private static final String LANES = "lanes.named.";

	private static final String DLQ_TOPIC = "dlq.topic";

	private static final String DLQ_ENABLED = "dlq.enabled";

	private static final Map<String, SettingKey> KEYS = SettingKey.allOf(QueueProperties.class)
		.stream()
		.collect(Collectors.toUnmodifiableMap(SettingKey::name, Function.identity()));

	/** The keys in each group, because reflection would repeat for each queue. */
	private static final Map<String, List<SettingKey>> CHILDREN = new ConcurrentHashMap<>();

	private final QueueDefinition definition;

	/** Key of the queue in {@code kafka-queue.listeners}. */
	private final String listenerKey;

	private final KafkaQueueProperties properties;

	private final Environment environment;

	/** Resolves placeholders and SpEL in the attributes of the annotation. */
	private final UnaryOperator<String> expressionResolver;

	private final KeyOrigins keyOrigins;

	/**
	 * The origins of the values that are not those of a lane, by level and key. All lanes
	 * share them, because the text of {@code lanes.named} grows with their number.
	 */
	private final Map<List<Object>, Origin> inherited;

	private final Map<String, Origin> origins = new LinkedHashMap<>();

	private final Map<String, Object> values = new HashMap<>();

	/** The lookup of the queue, which is this one unless it is for a lane. */
	private final SettingLookup queue;

	/** Name of the lane, or null for the queue. */
	private final @Nullable String lane;

	private final @Nullable Lane laneProperties;

	SettingLookup(QueueDefinition definition, String listenerKey, KafkaQueueProperties properties,
			Environment environment, UnaryOperator<String> expressionResolver) {
		this.definition = definition;
		this.listenerKey = listenerKey;
		this.properties = properties;
		this.environment = environment;
		this.expressionResolver = expressionResolver;
		this.keyOrigins = new KeyOrigins(environment);
		this.inherited = new HashMap<>();
		this.queue = this;
		this.lane = null;
		this.laneProperties = null;
	}

	/** Creates the lookup for a lane, whose settings override those of the queue. */
	SettingLookup(SettingLookup queue, String lane, Lane laneProperties) {
		this.definition = queue.definition;
		this.listenerKey = queue.listenerKey;
		this.properties = queue.properties;
		this.environment = queue.environment;
		this.expressionResolver = queue.expressionResolver;
		this.keyOrigins = queue.keyOrigins;
		this.inherited = queue.inherited;
		this.queue = queue;
		this.lane = lane;
		this.laneProperties = laneProperties;
	}

	/** Replaces the displayed text of a value. */
	void setDisplayedValue(String key, String text) {
		this.origins.computeIfPresent(key, (same, origin) -> new Origin(text, origin.source()));
	}

	/**
	 * Lowers a number to a limit, unless the application has set the number.
	 * @param source the origin to display for the lowered value
	 */
	void lowerDefault(String key, int limit, String source) {
		if (get(key, Integer.class) > limit && isBuiltIn(key)) {
			setEffectiveValue(key, recordOrigin(key, limit, source));
		}
	}

	/** Like {@link #lowerDefault}, but raises the number to a minimum. */
	void raiseDefault(String key, int minimum, String source) {
		if (get(key, Integer.class) < minimum && isBuiltIn(key)) {
			setEffectiveValue(key, recordOrigin(key, minimum, source));
		}
	}

	/** Whether a key that was looked up has its built-in default. */
	boolean isBuiltIn(String key) {
		return Origin.BUILT_IN.equals(Objects.requireNonNull(this.origins.get(key)).source());
	}

	/** The origins of the queue's values, and of those that its lanes set themselves. */
	Map<String, Origin> origins() {
		return this.queue.origins;
	}

	/**
	 * Builds the effective properties. Defaults that follow from other settings must be
	 * derived first.
	 * @param omitted keys and groups that do not apply, and stay null
	 */
	QueueProperties resolve(Set<String> omitted) {
		return resolve(QueueProperties.class, SettingKey.ROOT, omitted);
	}

	private <T> T resolve(Class<T> type, SettingKey group, Set<String> omitted) {
		@Nullable Object[] arguments = CHILDREN.computeIfAbsent(group.name(), (name) -> group.children(type))
			.stream()
			.map((key) -> {
				if (omitted.contains(key.name())) {
					return null;
				}
				Object value = key.type().isRecord() ? resolve(key.type(), key, omitted) : find(key.name());
				Assert.state(value != null || key.isOptional(), () -> key.name() + " has no default");
				return value;
			})
			.toArray();
		return BeanUtils.instantiateClass(BeanUtils.getResolvableConstructor(type), arguments);
	}

	/**
	 * Returns the value of a setting, or null if it has none. It also records the value's
	 * origin, so callers may ignore the result and only prepare an error message.
	 */
	@Nullable Object find(String key) {
		return find(key, keyOf(key).builtIn());
	}

	/**
	 * Returns the value of a setting. If it is not set, the given default applies from
	 * now on. That default is ignored if an earlier lookup has already found a value,
	 * even the built-in one.
	 */
	@SuppressWarnings("unchecked")
	<T> T derive(String key, T builtIn) {
		return (T) Objects.requireNonNull(find(key, builtIn));
	}

	/** The value of a setting that has a default. */
	<T> T get(String key, Class<T> type) {
		return type.cast(Objects.requireNonNull(find(key)));
	}

	/** Changes the value in effect, but not the one that is displayed. */
	void setEffectiveValue(String key, Object value) {
		this.values.put(key, value);
	}

	private @Nullable Object find(String key, @Nullable Object builtIn) {
		if (this.values.containsKey(key)) {
			return this.values.get(key);
		}
		Object found = firstValue(keyOf(key), builtIn);
		// Properties files keep trailing spaces and quotes, so they are removed. The
		// group keeps them, because under another name it would lose its offsets.
		Object value = (found instanceof String text && !key.equals("group")) ? Quotes.strip(text) : found;
		// A value that comes from an adopted listener is exempt from the limits.
		boolean isFromAdoptedListener = adopted() != null && !isUnderId(key) && !AdoptedSettings.inherits(key);
		String limits = (value != null && !isFromAdoptedListener) ? keyOf(key).brokenLimits(value) : null;
		if (limits != null) {
			throw refusal(key, limits);
		}
		if (value != null) {
			setEffectiveValue(key, value);
		}
		return value;
	}

	private static SettingKey keyOf(String name) {
		return Objects.requireNonNull(KEYS.get(name), name);
	}

	/**
	 * Returns the value of the first level that sets a key, and records its origin.
	 * {@code dlq.topic: none} is not taken as a topic name; it sets {@code dlq.enabled}
	 * instead. A lane's own value is also recorded for the queue, under
	 * {@code lanes.named}.
	 */
	private @Nullable Object firstValue(SettingKey setting, @Nullable Object builtIn) {
		String key = setting.name();
		for (Level level : Level.values()) {
			Object value = valueAt(level, setting);
			if (value != null && !(key.equals(DLQ_TOPIC) && isNone(value))) {
				this.origins.put(key, originOf(level, setting, value));
				return value;
			}
			if (key.equals(DLQ_ENABLED) && hasNoDeadLetterTopic(level)) {
				return recordOrigin(key, false, source(level, keyOf(DLQ_TOPIC)));
			}
		}
		return (builtIn != null) ? recordOrigin(key, builtIn, Origin.BUILT_IN) : null;
	}

	private Origin originOf(Level level, SettingKey setting, Object value) {
		Supplier<Origin> origin = () -> new Origin(SettingKey.text(value), source(level, setting));
		return (level == Level.LANE)
				? origins().computeIfAbsent(LANES + this.lane + "." + setting.name(), (key) -> origin.get())
				: this.inherited.computeIfAbsent(List.of(level, setting.name()), (key) -> origin.get());
	}

	/**
	 * Whether a level switches dead letters off with {@code dlq.topic: none}, which
	 * stands for {@code dlq.enabled: false} at that level. In the defaults, it counts
	 * only if no higher level sets a topic.
	 */
	private boolean hasNoDeadLetterTopic(Level level) {
		return isNone(valueAt(level, keyOf(DLQ_TOPIC))) && (level != Level.DEFAULTS || isFromDefaults(DLQ_TOPIC));
	}

	/**
	 * Whether a value means "none". That includes {@code false}, because YAML reads
	 * {@code off} and {@code no} as {@code false}.
	 */
	static boolean isNone(@Nullable Object value) {
		return value instanceof String text && text.strip().matches("(?i)none|false|off");
	}

	@Nullable AdoptedSettings adopted() {
		AdoptedListener listener = this.definition.adopted();
		return (listener != null) ? new AdoptedSettings(listener, this) : null;
	}

	@Nullable LetterQueueSettings letters() {
		return (this.definition.lettersOf() != null) ? new LetterQueueSettings(this.definition.lettersOf()) : null;
	}

	/**
	 * Whether a key is set for this lane, or under the queue's id in {@code
	 * kafka-queue.listeners}.
	 */
	boolean isUnderId(String key) {
		return keyOf(key).valueIn(this.laneProperties) != null || keyOf(key).valueIn(queueProperties()) != null;
	}

	Duration shutdownPhase() {
		return Binder.get(this.environment)
			.bind(SHUTDOWN_PHASE, Duration.class)
			.orElseGet(() -> Duration.ofSeconds(30));
	}

	private @Nullable Object valueAt(Level level, SettingKey setting) {
		LetterQueueSettings letters = letters();
		if (letters != null && level == Level.ANNOTATION) {
			return letters.valueOf(setting.name());
		}
		if (letters != null && level.compareTo(Level.DEFAULTS) >= 0 && !LetterQueueSettings.inherits(setting.name())) {
			return null;
		}
		AdoptedSettings adopted = adopted();
		return switch (level) {
			case LANE -> setting.valueIn(this.laneProperties);
			case QUEUE -> setting.valueIn(queueProperties());
			case ANNOTATION ->
				(adopted != null) ? adopted.valueOf(setting.name()) : (this.definition.settings() != null)
						? setting.valueIn(this.definition.settings()) : annotated(setting);
			case DEFAULTS -> (adopted == null || AdoptedSettings.inherits(setting.name()))
					? setting.valueIn(this.properties.defaults()) : null;
		};
	}

	private String source(Level level, SettingKey setting) {
		return switch (level) {
			case LANE -> this.keyOrigins.of(lanePropertyName(setting.name()));
			case QUEUE -> this.keyOrigins.of(queuePropertyName(setting.name()));
			case ANNOTATION -> (adopted() != null) ? "the adopted @KafkaListener on " + this.definition.methodName()
					: (letters() != null) ? "@QueueDeadLetterListener on " + this.definition.methodName()
							: (this.definition.settings() != null) ? this.definition.methodName()
									: describeAttribute(setting.definition().attribute());
			case DEFAULTS -> this.keyOrigins.of(VariableNames.ROOT.append("defaults").append(setting.name()));
		};
	}

	private @Nullable Object annotated(SettingKey setting) {
		String attribute = setting.definition().attribute();
		String text = attribute.isEmpty() ? "" : attribute(attribute).strip();
		if (text.isEmpty()) {
			return null;
		}
		try {
			Object value = setting.parse(text);
			if (!isOfLane()) {
				WrittenNumbers.checkUnit(describeAttribute(attribute), text, value);
			}
			return value;
		}
		catch (ConversionException ex) {
			throw new QueueConfigurationException(
					describeAttribute(attribute) + " is '" + text + "', which is not " + setting.format() + ".",
					"Correct the attribute, or remove it.");
		}
	}

	private String attribute(String name) {
		Object value = AnnotationUtils.getValue(this.definition.annotation(), name);
		return (value instanceof Class<?>[] types)
				? Stream.of(types).map(Class::getName).collect(Collectors.joining(","))
				: this.expressionResolver.apply(String.valueOf(Objects.requireNonNull(value, name)));
	}

	private String describeAttribute(String attribute) {
		return "'" + attribute + "' of @QueueListener on " + this.definition.methodName();
	}

	private Object recordOrigin(String key, Object value, String source) {
		this.origins.put(key, new Origin(SettingKey.text(value), source));
		return value;
	}

	/**
	 * Returns the full name of a key of this lane. The lanes may be configured under the
	 * queue or in the defaults.
	 */
	private ConfigurationPropertyName lanePropertyName(String key) {
		String name = "lanes.named"
				+ (ConfigurationPropertyName.isValid(this.lane) ? "." + this.lane : "[" + this.lane + "]") + "." + key;
		QueueProperties own = queueProperties();
		boolean isOwn = own != null && own.lanes() != null && own.lanes().named() != null;
		return isOwn ? queuePropertyName(name) : VariableNames.ROOT.append("defaults").append(name);
	}

	/** The queue's own properties, or null. */
	@Nullable QueueProperties queueProperties() {
		return this.properties.listeners().get(this.listenerKey);
	}

	private ConfigurationPropertyName queuePropertyName(String key) {
		String id = this.listenerKey;
		boolean plain = !id.contains(".") && ConfigurationPropertyName.isValid(id);
		return VariableNames.ROOT.append("listeners").append(plain ? id : "[" + id + "]").append(key);
	}

	/**
	 * Returns the name of this lane if it sets a key itself, otherwise "".
	 */
	String laneThatSets(String key) {
		return (this.lane != null && keyOf(key).valueIn(this.laneProperties) != null) ? this.lane : "";
	}

	/** Whether any named lane sets a key, also one that this instance does not serve. */
	boolean anyLaneSets(String key) {
		Map<?, ?> lanes = get("lanes.named", Map.class);
		return lanes.values().stream().anyMatch((each) -> keyOf(key).valueIn((Lane) each) != null);
	}

	/** Whether a key is set neither for the lane nor for the queue. */
	boolean isFromDefaults(String key) {
		return EnumSet.range(Level.LANE, Level.ANNOTATION)
			.stream()
			.allMatch((level) -> valueAt(level, keyOf(key)) == null);
	}

	/** Whether a text is set for the queue itself, and is not empty. */
	boolean queueHas(String key) {
		return this.queue.find(key) instanceof String text && !text.isEmpty();
	}

	boolean isOfLane() {
		return this.lane != null;
	}

	/** Rejects the value of a key unless the condition holds. */
	void require(boolean condition, String key, String expected) {
		if (!condition) {
			throw refusal(key, expected);
		}
	}

	/** Exception for an invalid value, or for a missing one. */
	QueueConfigurationException refusal(String key, String expected) {
		boolean ofLane = this.lane != null && origins().containsKey(LANES + this.lane + "." + key);
		return new QueueConfigurationException(describeValue(key) + "; it must be " + expected + ".",
				"Set " + (ofLane ? lanePropertyName(key) : queuePropertyName(key)) + " to a valid value.");
	}

	/** Rejects the first of these keys that is set under the queue's id. */
	void refuseUnderId(List<String> keys, String reason, String action) {
		for (String key : keys) {
			if (isUnderId(key)) {
				throw superfluous(key, reason, action);
			}
		}
	}

	/** Exception for a setting that has no effect in this configuration. */
	QueueConfigurationException superfluous(String key, String reason, String action) {
		find(key);
		return new QueueConfigurationException(describeValue(key) + ", but " + reason + ".", action);
	}

	private String describeValue(String key) {
		Origin origin = this.origins.get(key);
		return "Queue '" + this.definition.id() + "'" + ((this.lane != null) ? ", lane '" + this.lane + "'" : "") + ": "
				+ key + " is " + ((origin != null) ? origin.value() + ", set by " + origin.source() : "not set");
	}

	/** Where a value is set, in the order of precedence. */
	private enum Level {

		LANE, QUEUE, ANNOTATION, DEFAULTS

	}

}
