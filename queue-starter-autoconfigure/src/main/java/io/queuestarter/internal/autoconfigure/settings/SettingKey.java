package io.queuestarter.internal.autoconfigure.settings;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.unit.DataSize;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.base.setting.Setting;
import io.queuestarter.setting.QueueProperties;

/**
 * Describes one setting: its key, type, default and limits. All of that is read by
 * reflection from a record component, usually of {@link QueueProperties}, and its
 * {@link Setting} annotation. A component that is itself a record is a group of settings,
 * such as {@code dispatch}.
 *
 * @param name its key below the prefix of a queue, such as {@code dispatch.grace}
 * @param path the record components that lead to it, the outermost first
 * @param isOptional whether it may have no value
 */
public record SettingKey(String name, List<RecordComponent> path, boolean isOptional) {

	/** The group that holds all others. */
	static final SettingKey ROOT = new SettingKey("", List.of(), false);

	/**
	 * Stands in for the annotation of a component that has none: no default and no
	 * limits.
	 */
	private static final Setting UNANNOTATED = AnnotationUtils.synthesizeAnnotation(Setting.class);

	/**
	 * Caches the parsed defaults and limits by type and text, because each queue needs
	 * all of them.
	 */
	private static final Map<List<Object>, Object> PARSED_DEFINITIONS = new ConcurrentHashMap<>();

	/** Caches the settings, because each variable is compared with all of them. */
	private static final Map<Class<?>, List<SettingKey>> BY_TYPE = new ConcurrentHashMap<>();

	/**
	 * All settings of a record type, in the order of their definition.
	 * @param type a record of properties
	 * @return its settings
	 */
	public static List<SettingKey> allOf(Class<?> type) {
		return BY_TYPE.computeIfAbsent(type, (same) -> ROOT.below(type).toList());
	}

	private Stream<SettingKey> below(Class<?> type) {
		return children(type).stream().flatMap((key) -> key.type().isRecord() ? key.below(key.type()) : Stream.of(key));
	}

	/** The keys of the components of this group, which has the given type. */
	List<SettingKey> children(Class<?> type) {
		return Stream.of(type.getRecordComponents()).map(this::child).toList();
	}

	private SettingKey child(RecordComponent component) {
		return new SettingKey(
				(this.name.isEmpty() ? "" : this.name + ".") + DataObjectPropertyName.toDashedForm(component.getName()),
				Stream.concat(this.path.stream(), Stream.of(component)).toList(),
				component.getAnnotatedType().isAnnotationPresent(Nullable.class));
	}

	Class<?> type() {
		return component().getType();
	}

	Type genericType() {
		return component().getGenericType();
	}

	public Setting definition() {
		return Objects.requireNonNullElse(component().getAnnotation(Setting.class), UNANNOTATED);
	}

	private RecordComponent component() {
		return this.path.getLast();
	}

	/**
	 * Returns the value of this setting in the properties of a queue or lane; null if it
	 * is not set there.
	 */
	@Nullable Object valueIn(@Nullable Record properties) {
		Object value = properties;
		for (RecordComponent step : this.path) {
			if (value == null) {
				return null;
			}
			// A lane has accessors of the same names as a queue, but not all of them.
			Method accessor = step.getDeclaringRecord().isInstance(value) ? step.getAccessor()
					: ReflectionUtils.findMethod(value.getClass(), step.getName());
			value = (accessor != null) ? ReflectionUtils.invokeMethod(accessor, value) : null;
		}
		return value;
	}

	/**
	 * Returns the built-in default, or null if there is none. A required list or map
	 * defaults to an empty one.
	 * @return the default, or {@code null}
	 */
	public @Nullable Object builtIn() {
		if (!definition().builtIn().isEmpty()) {
			return parseDefinition(definition().builtIn());
		}
		if (isOptional()) {
			return null;
		}
		return (type() == List.class) ? List.of() : (type() == Map.class) ? Map.of() : null;
	}

	/** Reads a default or a limit of the setting's definition. */
	private Object parseDefinition(String text) {
		return PARSED_DEFINITIONS.computeIfAbsent(List.of(type(), text), (key) -> parse(text));
	}

	/** Reads a value as Spring Boot does. */
	Object parse(String text) {
		return ValueParser.parse(text, type());
	}

	/** The texts that {@link #parse} accepts, for error messages. */
	String format() {
		if (type().isEnum()) {
			return Stream.of(type().getEnumConstants())
				.map(SettingKey::text)
				.collect(Collectors.joining(", "))
				.replaceFirst(", (\\w+)$", " or $1");
		}
		return (type() == Duration.class) ? "a duration such as 500ms or 30s" : "a whole number";
	}

	/** The limits that a value breaks, for error messages; null if it is within them. */
	@Nullable String brokenLimits(Object value) {
		String min = definition().min();
		String max = definition().max();
		if ((min.isEmpty() || compare(value, min) >= 0) && (max.isEmpty() || compare(value, max) <= 0)) {
			return null;
		}
		return max.isEmpty() ? "at least " + min : "between " + min + " and " + max;
	}

	@SuppressWarnings("unchecked")
	private int compare(Object value, String limit) {
		return ((Comparable<Object>) value).compareTo(parseDefinition(limit));
	}

	/** A value as the endpoint shows it. */
	static String text(Object value) {
		if (value instanceof DataSize size) {
			// DataSize.toString() would use the digits of the default locale.
			return size.toBytes() + "B";
		}
		if (value instanceof URI url) {
			return Text.server(url);
		}
		return (value instanceof Enum<?> constant) ? constant.name().toLowerCase(Locale.ROOT) : value.toString();
	}

}
