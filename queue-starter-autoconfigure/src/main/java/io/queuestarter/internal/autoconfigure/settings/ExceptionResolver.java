package io.queuestarter.internal.autoconfigure.settings;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.setting.QueueProperties.Retry;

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

	ExceptionTypes resolve(Retry retry) {
		return new ExceptionTypes(exceptions("retry.outage-for", retry.outageFor()),
				exceptions("retry.dlq-for", retry.dlqFor()));
	}

	private List<String> exceptions(String key, List<String> names) {
		return names.stream().map((name) -> binaryName(key, name)).toList();
	}

	/**
	 * Returns the name as {@code Class.getName()} has it, because users may write a
	 * nested class with a dot instead of '$'.
	 */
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
