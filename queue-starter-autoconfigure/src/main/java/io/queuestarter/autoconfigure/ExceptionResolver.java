package io.queuestarter.autoconfigure;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueListener;
import io.queuestarter.autoconfigure.QueueProperties.Retry;
import io.queuestarter.autoconfigure.SettingLookup.Attribute;
import io.queuestarter.settle.ExceptionTypes;

/**
 * Resolves {@code retry.outage-for} and {@code retry.dlq-for}, and checks that the
 * classes exist.
 */
final class ExceptionResolver {

	private final SettingLookup lookup;

	private final @Nullable ClassLoader classLoader;

	ExceptionResolver(SettingLookup lookup, @Nullable ClassLoader classLoader) {
		this.lookup = lookup;
		this.classLoader = classLoader;
	}

	ExceptionTypes resolve(QueueListener annotation) {
		return new ExceptionTypes(exceptions("retry.outage-for", Retry::outageFor, "outageFor", annotation.outageFor()),
				exceptions("retry.dlq-for", Retry::dlqFor, "dlqFor", annotation.dlqFor()));
	}

	private List<String> exceptions(String key, Function<Retry, @Nullable List<String>> getter, String attribute,
			Class<?>[] types) {
		String text = Arrays.stream(types).map(Class::getName).collect(Collectors.joining(","));
		List<String> names = this.lookup.find(key, QueueSettingsResolver.in(QueueProperties::retry, getter),
				new Attribute<>(attribute, text, (list) -> List.of(list.split(",")), "a list of exceptions"),
				List.of());
		return names.stream().map((name) -> binaryName(key, name)).toList();
	}

	/** A nested class may be written with a dot. */
	private String binaryName(String key, String name) {
		Class<?> type;
		try {
			type = ClassUtils.forName(name, this.classLoader);
		}
		catch (ClassNotFoundException | LinkageError ex) {
			throw this.lookup.refusal(key, "a list of exception classes, but there is no class '" + name + "'");
		}
		this.lookup.require(Throwable.class.isAssignableFrom(type), key,
				"a list of exception classes, but '" + name + "' is not a Throwable");
		return type.getName();
	}

}
