package io.queuestarter.internal.engine.failure;

import java.util.regex.Pattern;

/**
 * Tests whether the name of an exception's class, or of a superclass, contains a pattern.
 * The answer is cached for each class. <em>Thread-safe.</em>
 */
final class TypePattern extends ClassValue<Boolean> {

	private final Pattern pattern;

	TypePattern(String pattern) {
		this.pattern = Pattern.compile(pattern);
	}

	boolean matches(Throwable error) {
		return get(error.getClass());
	}

	@Override
	protected Boolean computeValue(Class<?> type) {
		Class<?> parent = type.getSuperclass();
		return this.pattern.matcher(type.getName()).find() || (parent != null && get(parent));
	}

}
