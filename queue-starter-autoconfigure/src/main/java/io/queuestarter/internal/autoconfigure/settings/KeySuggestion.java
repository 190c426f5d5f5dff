package io.queuestarter.internal.autoconfigure.settings;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.setting.QueueProperties;

/**
 * Suggests the settings that an unknown key may stand for: those whose end is most like
 * the end of that key. So a group or level may be wrong or missing. Among equals, the
 * level on which the key stands wins, and then a setting whose whole name matches.
 *
 * @param words the elements of the key after our prefix, or the words of a variable
 * @param style how the suggestion is written
 */
record KeySuggestion(List<String> words, Style style) {

	/** A removed key may be similar to a setting that means something else. */
	static final String ADVICE = "Correct or remove it. If an upgrade has removed it, CHANGELOG.md has the step.";

	private static final String ROOT = VariableNames.PREFIX + ".";

	/** A question with a leading space, or an empty string if no setting is close. */
	static String forKey(ConfigurationPropertyName name) {
		return new KeySuggestion(IntStream.range(1, name.getNumberOfElements())
			.mapToObj((index) -> name.getElement(index, Form.ORIGINAL))
			.toList(), Style.KEY).question();
	}

	/**
	 * As {@link #forKey}, for the words of a key or environment variable after our
	 * prefix.
	 */
	static String forWords(List<String> words, boolean asVariable) {
		return new KeySuggestion(words, asVariable ? Style.VARIABLE : Style.FULL_KEY).question();
	}

	private String question() {
		List<Match> matches = Stream.of(Level.values())
			.flatMap((level) -> level.settings.stream().flatMap((setting) -> matches(level, setting).stream()))
			.toList();
		Comparator<Match> quality = Comparator.comparingInt(Match::similarity)
			.thenComparing((match) -> -distanceTo(match.level()))
			.thenComparing(Match::isWhole);
		return matches.stream()
			.max(quality)
			.map((best) -> matches.stream()
				.filter((match) -> quality.compare(match, best) == 0)
				.map(this::spell)
				.distinct()
				.collect(Collectors.joining("' or '", " Did you mean '", "'?")))
			.orElse("");
	}

	/**
	 * Compares each end of the key, without the index of a list, with each end of a
	 * setting.
	 */
	private List<Match> matches(Level level, String setting) {
		List<String> elements = List.of(setting.split("\\.", -1));
		List<Match> matches = new ArrayList<>();
		for (int start = 0; start < this.words.size(); start++) {
			String written = endOf(this.words, start).replaceFirst("\\d+$", "");
			for (int skipped = 0; skipped < elements.size(); skipped++) {
				int similarity = Spelling.similarity(written, endOf(elements, skipped));
				if (similarity > 0) {
					matches.add(new Match(level, setting, this.words.subList(0, start), similarity, skipped == 0));
				}
			}
		}
		return matches;
	}

	private static String endOf(List<String> elements, int start) {
		return Names.fold(String.join("", elements.subList(start, elements.size())));
	}

	/** The level on which the key stands. */
	private Level level() {
		int lanes = indexOfLanes(this.words);
		if (lanes + 2 < this.words.size()) {
			return Level.LANE;
		}
		return (startsLike("defaults") || startsLike("listeners")) ? Level.QUEUE : Level.APPLICATION;
	}

	/** A key right below the prefix is as likely to be meant for queues. */
	private int distanceTo(Level level) {
		return (level() == Level.APPLICATION && level == Level.QUEUE) ? 0 : Math.abs(level.depth - level().depth);
	}

	/** Leaves out the queue and the lane if they are right as they were written. */
	private String spell(Match match) {
		List<String> before = match.before();
		int lanes = indexOfLanes(before);
		String prefix = switch (match.level()) {
			case APPLICATION -> "";
			case QUEUE -> queueIn(before.subList(0, lanes));
			case LANE -> queueIn(before.subList(0, lanes)) + "lanes.named"
					+ nameIn(before.stream().skip(lanes + 1L).dropWhile("named"::equalsIgnoreCase).toList(), "<lane>");
		};
		if (this.style == Style.VARIABLE) {
			return (ROOT + prefix + match.setting()).replaceAll("[.-]", "_").toUpperCase(Locale.ROOT);
		}
		boolean isInPlace = this.style == Style.KEY && match.level() == level() && !prefix.contains("<")
				&& endOf(before, 0).startsWith(Names.fold(prefix));
		return isInPlace ? match.setting() : ROOT + prefix + match.setting();
	}

	private String queueIn(List<String> before) {
		if (startsLike("listeners")) {
			return "listeners" + nameIn(before.stream().skip(1).toList(), "<id>");
		}
		return (startsLike("defaults") || before.stream().allMatch(KeySuggestion::isGroup)) ? "defaults."
				: "listeners.<id>.";
	}

	/**
	 * The name of a queue or lane with its separators, from words that may continue with
	 * a wrong group or setting.
	 */
	private String nameIn(List<String> before, String placeholder) {
		if (before.isEmpty()) {
			return "." + placeholder + ".";
		}
		int end = 1;
		while (this.style != Style.KEY && end < before.size() && !isGroup(before.get(end))
				&& !Level.QUEUE.settings.contains(before.get(end))) {
			end++;
		}
		String name = String.join("-", before.subList(0, end));
		return name.matches("[\\p{Alnum}-]+") ? "." + name + "." : "[" + name + "].";
	}

	/** The size of the list if the word is absent. The id of a queue does not count. */
	private int indexOfLanes(List<String> elements) {
		return IntStream.range(startsLike("listeners") ? 2 : 0, elements.size())
			.filter((index) -> elements.get(index).equalsIgnoreCase("lanes"))
			.findFirst()
			.orElse(elements.size());
	}

	private boolean startsLike(String word) {
		return Spelling.similarity(Names.fold(this.words.get(0)), word) > 0;
	}

	private static boolean isGroup(String word) {
		return Level.QUEUE.settings.stream().anyMatch((setting) -> setting.startsWith(word + "."));
	}

	enum Style {

		/** Only the end of the key, if its beginning is right. */
		KEY,

		/** The whole key. The name of a queue or lane may have several words. */
		FULL_KEY,

		/** The full key as an environment variable. */
		VARIABLE

	}

	private enum Level {

		APPLICATION(0, KafkaQueueProperties.class), QUEUE(1, QueueProperties.class),
		LANE(2, QueueProperties.Lane.class);

		@SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable
		private final List<String> settings;

		private final int depth;

		Level(int depth, Class<?> type) {
			this.depth = depth;
			this.settings = SettingKey.allOf(type)
				.stream()
				.map(SettingKey::name)
				.filter((name) -> !name.matches("defaults\\..*|listeners"))
				.toList();
		}

	}

	private record Match(Level level, String setting, List<String> before, int similarity, boolean isWhole) {
	}

}
