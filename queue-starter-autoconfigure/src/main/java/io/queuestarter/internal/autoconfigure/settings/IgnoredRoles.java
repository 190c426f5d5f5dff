package io.queuestarter.internal.autoconfigure.settings;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
 */
public record IgnoredRoles(String key, Setting setting, List<String> roles) {

	/** "Roles" at the end of a name, also with letters missing, doubled or swapped. */
	private static final Pattern ROLES = Pattern.compile("(r+o+l+e*s*|roels?|rloes?|rolse|orles?|rles|roes)$");

	private static final Pattern END_OF_KEY = Pattern.compile("(read|write|keylookup|dlq)roles$");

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
				if (correct != null && StringUtils.hasText(environment.resolvePlaceholders(correct))) {
					undecided.remove(setting);
					found.removeIf((ignored) -> ignored.setting == setting && correct.contains("${")
							&& Names.fold(correct).contains(Names.fold(withoutIndex(ignored.key))));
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
			boolean hasEmptyBlock = Stream.of("", ".security", ".dlq")
				.anyMatch((block) -> source.containsProperty(VariableNames.PREFIX + block));
			for (String key : MisplacedKeys.namesIn(keys)) {
				Setting setting = settingOf(key, hasEmptyBlock);
				String text = (setting != null && settings.contains(setting))
						? environment.resolvePlaceholders(String.valueOf(source.getProperty(key))) : "";
				// A role of AWS is for the brokers.
				if (setting != null && StringUtils.hasText(text) && !text.startsWith("arn:")) {
					found.add(new IgnoredRoles(key, setting, List.of(StringUtils.tokenizeToStringArray(text, ","))));
				}
			}
		}
		return found;
	}

	/**
	 * The setting that a key resembles, or null. Our prefix may stand anywhere in it.
	 * @param hasEmptyBlock whether its file has nothing under one of our blocks, so that
	 * the key may have lost that prefix through its indentation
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
		return hasEmptyBlock ? settingWithoutPrefix(String.join("", words)) : null;
	}

	private static @Nullable Setting settingWithoutPrefix(String name) {
		Matcher end = END_OF_KEY.matcher(name);
		if (!end.find()) {
			return null;
		}
		return end.group(1).equals("dlq") ? Setting.PAYLOADS : settingOfName(end.group(1));
	}

	/**
	 * The application may have variables of its own with our prefix, such as {@code
	 * KAFKA_QUEUE_SECURITY_PROTOCOL}, {@code KAFKA_QUEUE_WRITE_RETRIES} or {@code
	 * KAFKA_QUEUE_IAM_ROLE}. They must not match.
	 */
	private static @Nullable Setting settingAfterPrefix(List<String> words) {
		if (words.size() > 1 && words.get(0).equals("defaults")) {
			return settingAfterPrefix(words.subList(1, words.size()));
		}
		boolean isOfSecurity = isLike(words.get(0), "security");
		boolean isOfLetters = isLike(words.get(0), "dlq") || words.get(0).equals("dql");
		String name = String.join("", words.subList((isOfSecurity || isOfLetters) ? 1 : 0, words.size()));
		Matcher roles = ROLES.matcher(name);
		if (!roles.find()) {
			return isOfSecurity ? settingInSecurity(name) : null;
		}
		String kind = name.substring(0, roles.start());
		if (isOfLetters && kind.isEmpty()) {
			return Setting.PAYLOADS;
		}
		Setting setting = settingOfName(kind);
		return (setting == null && isOfSecurity && (kind.isEmpty() || name.endsWith("roles"))) ? Setting.WRITE
				: setting;
	}

	/** Under {@code security}, a name needs no "roles", and may have more mistakes. */
	private static @Nullable Setting settingInSecurity(String name) {
		if (name.matches("read(ers)?") || isLike(name, "readroles")) {
			return Setting.READ;
		}
		return (name.matches("write(rs)?") || isLike(name, "writeroles")) ? Setting.WRITE : null;
	}

	/** The setting for what stands before "roles", or null. */
	private static @Nullable Setting settingOfName(String kind) {
		if (isLike(kind, "keylookup")) {
			return Setting.KEY_LOOKUP;
		}
		if (isLike(kind, "read", "reader") || kind.equals("raed")) {
			return Setting.READ;
		}
		return isLike(kind, "write", "writer") ? Setting.WRITE : null;
	}

	private static boolean isLike(String word, String... candidates) {
		return Stream.of(candidates).anyMatch((candidate) -> Spelling.similarity(word, candidate) > 0);
	}

	/**
	 * Names the wrong and the right key, without the roles. All elements of a list have
	 * the same text.
	 * @return a text such as "a.b to a.c"
	 */
	public String correction() {
		boolean isVariable = !this.key.contains(".") && this.key.equals(this.key.toUpperCase(Locale.ROOT));
		return withoutIndex(this.key) + " to "
				+ (isVariable ? this.setting.name.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_") : this.setting.name);
	}

	private static String withoutIndex(String key) {
		return key.replaceFirst("\\[\\d+]$", "");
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
