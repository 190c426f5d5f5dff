package io.queuestarter.internal.autoconfigure.settings;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.StringUtils;

/**
 * Finds settings that binding ignores without a word, such as a {@code kafka-queue} block
 * that is indented under {@code spring}.
 */
public final class MisplacedKeys {

	/** Matches what stands before our prefix, and what follows it. */
	private static final Pattern KEY = Pattern.compile("(?i)(|.*?[._])kafka[-._]?queues?[._](.+)");

	private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of(VariableNames.PREFIX);

	private MisplacedKeys() {
	}

	/**
	 * Searches all sources that can list their keys.
	 * @param environment the configuration
	 * @return a warning for each key; it leaves out the value, which may be a secret
	 */
	public static List<String> in(ConfigurableEnvironment environment) {
		List<String> warnings = new ArrayList<>();
		for (PropertySource<?> source : environment.getPropertySources()) {
			if (source instanceof EnumerablePropertySource<?> keys) {
				for (String key : namesIn(keys)) {
					cureFor(key, source, environment).ifPresent((cure) -> warnings.add(
							key + " (" + PropertySourceOrigin.get(source, key) + ") has no effect on queues; " + cure));
				}
			}
		}
		return warnings;
	}

	static String[] namesIn(EnumerablePropertySource<?> source) {
		try {
			return source.getPropertyNames();
		}
		catch (IllegalStateException ex) {
			// A composite source throws if one of its parts cannot list its keys.
			return new String[0];
		}
	}

	private static Optional<String> cureFor(String key, PropertySource<?> source, Environment environment) {
		Matcher parts = KEY.matcher(key);
		if (!parts.matches()
				|| (source instanceof SystemEnvironmentPropertySource && VariableNames.words(key) != null)) {
			return Optional.empty();
		}
		ConfigurationPropertyName name = ConfigurationPropertyName.adapt(key, '.');
		if (PREFIX.isAncestorOf(name)) {
			// Binding refuses all other unknown keys.
			boolean isIgnored = PREFIX.append("security").isAncestorOf(name) && settingOf(parts.group(2)).isEmpty();
			return isIgnored ? Optional.of("the keys are read-roles and write-roles") : Optional.empty();
		}
		// A health indicator or a binding may have our name, and a switch of its own.
		boolean isForeign = parts.group(2).equalsIgnoreCase("enabled") && !parts.group(1).matches("(?i)|spring.");
		return settingOf(parts.group(2))
			.filter((setting) -> !isForeign && !hasValue(setting, source.getProperty(key), environment))
			.map((setting) -> "the key is " + setting + ". Correct the indentation or the spelling");
	}

	private static Optional<String> settingOf(String afterPrefix) {
		List<String> words = List.of(StringUtils.tokenizeToStringArray(afterPrefix.toLowerCase(Locale.ROOT), "._[]"));
		return Optional.ofNullable(new VariableNames(List.of(), new HashMap<>()).match(words, "-"))
			.map(VariableNames.Match::key);
	}

	/** A value can reach its setting through a placeholder or a YAML anchor. */
	private static boolean hasValue(String setting, @Nullable Object value, Environment environment) {
		return environment.resolvePlaceholders(String.valueOf(value))
			.equals(Binder.get(environment)
				.bind(ConfigurationPropertyName.adapt(setting, '.'), Bindable.of(Object.class))
				.map(String::valueOf)
				.orElse(null));
	}

}
