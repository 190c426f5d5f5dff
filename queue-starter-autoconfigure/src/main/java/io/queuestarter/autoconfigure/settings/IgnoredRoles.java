package io.queuestarter.autoconfigure.settings;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.base.names.Spelling;

/**
 * Roles that were meant for one of our settings, but that binding ignores, because their
 * key is misspelt or wrongly indented.
 *
 * @param key the key or variable as it is written
 * @param setting the setting that it was meant for
 * @param roles the roles that it names
 * @since 0.1.0
 */
public record IgnoredRoles(String key, Setting setting, List<String> roles) {

	/**
	 * Searches all sources that can list their keys. A key is left out if it would have
	 * no effect even with the right spelling, because a correct key overrides it. So is a
	 * key whose value reaches the setting through a placeholder.
	 * @param environment the configuration
	 * @return the keys
	 */
	public static List<IgnoredRoles> in(ConfigurableEnvironment environment) {
		List<IgnoredRoles> found = new ArrayList<>();
		Set<Setting> undecided = EnumSet.allOf(Setting.class);
		for (PropertySource<?> source : environment.getPropertySources()) {
			for (Setting setting : List.copyOf(undecided)) {
				String correct = setting.textIn(source);
				if (correct != null) {
					undecided.remove(setting);
					found.removeIf((ignored) -> ignored.setting == setting && correct.contains("${")
							&& Names.fold(correct).contains(Names.fold(ignored.key.replaceFirst("\\[\\d+]$", ""))));
				}
			}
			found.addAll(in(source, undecided, environment));
		}
		return found;
	}

	private static List<IgnoredRoles> in(PropertySource<?> source, Set<Setting> settings,
			ConfigurableEnvironment environment) {
		List<IgnoredRoles> found = new ArrayList<>();
		if (source instanceof EnumerablePropertySource<?> keys) {
			boolean hasEmptyBlock = source.containsProperty(VariableNames.PREFIX);
			for (String key : MisplacedKeys.namesIn(keys)) {
				Setting setting = settingOf(key, hasEmptyBlock);
				String text = (setting != null && settings.contains(setting))
						? environment.resolvePlaceholders(String.valueOf(source.getProperty(key))) : "";
				if (setting != null && StringUtils.hasText(text)) {
					found.add(new IgnoredRoles(key, setting, List.of(StringUtils.tokenizeToStringArray(text, ","))));
				}
			}
		}
		return found;
	}

	/**
	 * The setting that a key resembles, or null. Our prefix may stand anywhere in it.
	 * @param hasEmptyBlock whether its file has nothing under {@code kafka-queue}, so
	 * that the key may have lost that prefix through its indentation
	 */
	private static @Nullable Setting settingOf(String key, boolean hasEmptyBlock) {
		List<String> words = Stream.of(key.toLowerCase(Locale.ROOT).split("[^a-z]+"))
			.filter(StringUtils::hasText)
			.toList();
		for (int start = 0; start < words.size(); start++) {
			for (int end = start + 1; end <= start + 2 && end < words.size(); end++) {
				Setting setting = isLike(String.join("", words.subList(start, end)), "kafkaqueue")
						? settingAfterPrefix(words.subList(end, words.size())) : null;
				if (setting != null) {
					return setting;
				}
			}
		}
		return (hasEmptyBlock && !words.isEmpty()) ? settingAfterPrefix(words) : null;
	}

	/**
	 * The application may have variables of its own with our prefix, such as {@code
	 * KAFKA_QUEUE_SECURITY_PROTOCOL} or {@code KAFKA_QUEUE_IAM_ROLE}. They must not
	 * match.
	 */
	private static @Nullable Setting settingAfterPrefix(List<String> words) {
		if (words.size() > 1 && words.get(0).equals("defaults")) {
			return settingAfterPrefix(words.subList(1, words.size()));
		}
		boolean isOfSecurity = isLike(words.get(0), "security");
		boolean isOfLetters = isLike(words.get(0), "dlq") || words.get(0).equals("dql");
		String name = String.join("", words.subList((isOfSecurity || isOfLetters) ? 1 : 0, words.size()));
		if (isLike(name, "keylookuproles")) {
			return Setting.KEY_LOOKUP;
		}
		if (isLike(name, "readroles") || (isOfSecurity && isLike(name, "readers", "read"))) {
			return Setting.READ;
		}
		if (isLike(name, "writeroles")
				|| (isOfSecurity && (isLike(name, "writers", "write", "roles") || name.endsWith("roles")))) {
			return Setting.WRITE;
		}
		return (isOfLetters && isLike(name, "roles")) ? Setting.PAYLOADS : null;
	}

	private static boolean isLike(String word, String... candidates) {
		return Stream.of(candidates).anyMatch((candidate) -> Spelling.similarity(word, candidate) > 0);
	}

	/**
	 * Says what is wrong and how to correct it, without the roles.
	 * @return a sentence without its full stop
	 */
	public String cure() {
		return "Change " + this.key + " to " + this.setting.name + ", and restart";
	}

	/** The settings that name roles. */
	public enum Setting {

		/** Who may read. */
		READ("security.read-roles"),

		/** Who may make changes. */
		WRITE("security.write-roles"),

		/** Who may see payloads. */
		PAYLOADS("dlq.roles"),

		/** Who may search for a key. */
		KEY_LOOKUP("dlq.key-lookup-roles");

		private final String name;

		Setting(String key) {
			this.name = VariableNames.PREFIX + "." + key;
		}

		/** The value of the correct key, with its placeholders; null if it is not set. */
		private @Nullable String textIn(PropertySource<?> source) {
			ConfigurationPropertySource keys = ConfigurationPropertySource.from(source);
			String text = null;
			for (int index = -1; keys != null; index++) {
				ConfigurationProperty property = keys.getConfigurationProperty(
						ConfigurationPropertyName.of((index < 0) ? this.name : this.name + "[" + index + "]"));
				if (property != null) {
					text = ((text != null) ? text + "," : "") + property.getValue();
				}
				else if (index >= 0) {
					break;
				}
			}
			return text;
		}

	}

}
