package io.queuestarter.internal.autoconfigure.settings;

import java.lang.reflect.ParameterizedType;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.base.names.Spelling;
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

	static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of(PREFIX);

	/** Whether binding takes a key for ours, or for our whole block. */
	static boolean hasPrefix(String key) {
		ConfigurationPropertyName name = ConfigurationPropertyName.adapt(key, '.');
		return ROOT.equals(name) || ROOT.isAncestorOf(name);
	}

	/** Whether a word names a part of our block that has further keys. */
	static boolean isSection(String word) {
		return Stream.of(KafkaQueueProperties.class.getRecordComponents())
			.anyMatch((part) -> part.getName().equals(word) && !BeanUtils.isSimpleValueType(part.getType()));
	}

	/** Whether an element of a setting of a record type is a word, or begins with it. */
	static boolean isWordOf(Class<?> type, String word) {
		return SettingKey.allOf(type)
			.stream()
			.flatMap((key) -> Stream.of(key.name().split("\\.", -1)))
			.anyMatch((element) -> element.startsWith(word + "-") || Names.fold(element).equals(word));
	}

	static boolean isSettingOfQueue(List<String> words) {
		return new VariableNames(List.of(), new HashMap<>()).matchSetting(new Match(PREFIX, List.of()),
				QueueProperties.class, words, "-") != null;
	}

	/** Corrects the first word, if it has a typo of how a setting of a type begins. */
	static List<String> corrected(List<String> words, Class<?> type) {
		String first = SettingKey.allOf(type)
			.stream()
			.map((key) -> key.name().split("[.-]", -1)[0])
			.filter((word) -> Spelling.isTypoOf(words.get(0), word))
			.findFirst()
			.orElse(words.get(0));
		return Stream.concat(Stream.of(first), words.stream().skip(1)).toList();
	}

	/** The words after our prefix, or null if the variable has another one. */
	static @Nullable List<String> words(String variable) {
		return after(PREFIX, List.of(variable.toLowerCase(Locale.ROOT).split("_+", -1)));
	}

	/**
	 * Returns the words that follow a name, or null if the words do not begin with that
	 * name.
	 */
	static @Nullable List<String> after(String name, List<String> words) {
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
		String name = (type != KafkaQueueProperties.class) ? "dlq" : "defaults.dlq";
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
		boolean continuesKnownLane = false;
		for (int count = 1; count < words.size(); count++) {
			Match entry = entry(setting, valueType, String.join("-", words.subList(0, count)));
			boolean isKnown = entry.entries().get(entry.entries().size() - 1).isSetElsewhere();
			Match match = matchSetting(entry, valueType, words.subList(count, words.size()), separator);
			// If there is a lane 'test', TEST_DISPATCH_TIMEOUT is a mistake, and must not
			// add a lane 'test-dispatch'.
			if (match != null && (isKnown || !continuesKnownLane)) {
				return match;
			}
			continuesKnownLane |= isKnown && valueType == QueueProperties.Lane.class
					&& isWordOf(valueType, words.get(count));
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
