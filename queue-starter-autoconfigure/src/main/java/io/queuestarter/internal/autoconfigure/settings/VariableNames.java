package io.queuestarter.internal.autoconfigure.settings;

import java.lang.reflect.ParameterizedType;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.setting.QueueProperties;

/**
 * Finds the configuration key that the name of an environment variable stands for. In
 * such a name, '_' may be a dot or a dash, so only the known settings can tell where a
 * queue's id ends.
 * <p>
 * The name is split into words, and ever longer ids are tried until the remaining words
 * form a setting. For {@code KAFKA_QUEUE_LISTENERS_TRIP_BILLING_TIMEOUT}, the id {@code
 * trip} leaves "billing timeout", which is no setting. The id {@code trip-billing} leaves
 * {@code timeout}, which is one. The names of lanes are found in the same way.
 *
 * @param keysOfOtherSources the keys from other sources, such as files; their spelling of
 * an id or lane is reused, so that a variable configures the same map entry
 * @param chosenSpellings the first spelling of each name among the variables, which later
 * variables reuse
 */
record VariableNames(Collection<ConfigurationPropertyName> keysOfOtherSources, Map<String, String> chosenSpellings) {

	static final String PREFIX = "kafka-queue";

	/** The words after our prefix, or null if the variable has another one. */
	static @Nullable List<String> words(String variable) {
		return after(PREFIX, List.of(variable.toLowerCase(Locale.ROOT).split("_+", -1)));
	}

	/**
	 * Returns the words that follow a name, or null if the words do not begin with that
	 * name.
	 */
	private static @Nullable List<String> after(String name, List<String> words) {
		for (int count = 1; count <= words.size(); count++) {
			if (Names.fold(String.join("", words.subList(0, count))).equals(Names.fold(name))) {
				return words.subList(count, words.size());
			}
		}
		return null;
	}

	/**
	 * Returns the key for the words after the prefix, or null if there is none.
	 * @param separator joins the words of a topic that no other source names
	 */
	@Nullable Match match(List<String> words, String separator) {
		return matchSetting(new Match(PREFIX, List.of()), KafkaQueueProperties.class, words, separator);
	}

	/** Matches words against the settings of a record type. */
	private @Nullable Match matchSetting(Match parent, Class<?> type, List<String> words, String separator) {
		for (SettingKey key : SettingKey.allOf(type)) {
			List<String> rest = after(key.name(), words);
			Match match = (rest != null) ? matchRemainingWords(parent.child("." + key.name()), key, rest, separator)
					: null;
			if (match != null) {
				return match;
			}
		}
		// LenientValueBinding takes a value of 'dlq' for the name of the topic.
		return (type != KafkaQueueProperties.class) ? matchPlain(parent, "dlq", words)
				: matchPlain(parent, "defaults.dlq", words);
	}

	private static @Nullable Match matchPlain(Match parent, String name, List<String> words) {
		return List.of().equals(after(name, words)) ? parent.child("." + name) : null;
	}

	/**
	 * Matches the words that follow the name of a setting: none for a plain value, an
	 * index for a list, or an entry for a map.
	 */
	private @Nullable Match matchRemainingWords(Match setting, SettingKey key, List<String> rest, String separator) {
		// Spring Boot documents a trailing '_' for the elements of lists.
		List<String> words = rest.stream().filter((word) -> !word.isEmpty()).toList();
		if (key.type() != Map.class) {
			boolean isElement = Collection.class.isAssignableFrom(key.type()) && words.size() == 1
					&& isIndex(words.get(0));
			return isElement ? setting.child("[" + words.get(0) + "]") : words.isEmpty() ? setting : null;
		}
		Class<?> valueType = (Class<?>) ((ParameterizedType) key.genericType()).getActualTypeArguments()[1];
		if (!valueType.isRecord()) {
			return words.isEmpty() ? null : entry(setting, valueType, String.join(separator, words));
		}
		for (int count = 1; count < words.size(); count++) {
			Match match = matchSetting(entry(setting, valueType, String.join("-", words.subList(0, count))), valueType,
					words.subList(count, words.size()), separator);
			if (match != null) {
				return match;
			}
		}
		return null;
	}

	private static boolean isIndex(String word) {
		return word.matches("\\d{1,4}");
	}

	/**
	 * Appends the name of a queue, lane or topic to the key of its map, preferably as
	 * another source spells it.
	 */
	private Match entry(Match map, Class<?> valueType, String nameInVariable) {
		String name = this.chosenSpellings.computeIfAbsent(Names.fold(map.key()) + "." + Names.fold(nameInVariable),
				(same) -> nameInVariable);
		ConfigurationPropertyName root = ConfigurationPropertyName.adapt(map.key(), '.');
		int depth = root.getNumberOfElements();
		List<ConfigurationPropertyName> others = this.keysOfOtherSources.stream()
			.filter(root::isAncestorOf)
			.map((other) -> other.chop(depth + 1))
			.filter((other) -> Names.fold(other.getLastElement(Form.ORIGINAL)).equals(Names.fold(name)))
			.toList();
		List<String> spellings = others.isEmpty() ? List.of(name)
				: others.stream().map((other) -> other.getLastElement(Form.ORIGINAL)).toList();
		boolean isIndexed = others.isEmpty() ? name.contains(".") : others.get(0).isLastElementIndexed();
		String key = map.key() + (isIndexed ? "[" + spellings.get(0) + "]" : "." + spellings.get(0));
		return new Match(key,
				Stream
					.concat(map.entries().stream(), Stream.of(new Entry(key, valueType, spellings, !others.isEmpty())))
					.toList());
	}

	/**
	 * The key that was found for a variable, or for its first words.
	 *
	 * @param key the key, starting with {@code kafka-queue}
	 * @param entries the map entries on the way to it: a queue, lane or topic
	 */
	record Match(String key, List<Entry> entries) {

		private Match child(String suffix) {
			return new Match(this.key + suffix, this.entries);
		}

	}

	/**
	 * A queue, lane or topic in a map of the configuration.
	 *
	 * @param key its key, starting with {@code kafka-queue}
	 * @param type the type of its value
	 * @param spellings the spellings of its name, of which the first is used in the key
	 * @param isSetElsewhere whether a source other than environment variables also sets
	 * it
	 */
	record Entry(String key, Class<?> type, List<String> spellings, boolean isSetElsewhere) {

		/**
		 * Whether Spring Boot, which also reads the variable itself, is about to bind
		 * this entry again under another spelling.
		 */
		boolean isRepeatedBy(ConfigurationPropertyName name, @Nullable Class<?> target) {
			return target == this.type && Names.fold(name.toString()).equals(Names.fold(this.key))
					&& !this.spellings.contains(name.getLastElement(Form.ORIGINAL));
		}

		/** Whether only variables name this queue. */
		boolean isOnlySourceOf(String id) {
			return this.type == QueueProperties.class && !this.isSetElsewhere && this.spellings.contains(id);
		}

	}

}
