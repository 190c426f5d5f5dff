package io.queuestarter.internal.autoconfigure.settings;

import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

import io.queuestarter.internal.base.names.Spelling;

/**
 * A key or environment variable, split at our prefix. That prefix may be misspelt, or
 * stand under a parent, as in {@code spring.kafka.queue.adopt}.
 *
 * @param source the source that has it
 * @param key its name in that source
 * @param parent what stands before the prefix, in lower case and with its separator
 * @param prefix the prefix as it is written, in lower case
 * @param words the words after the prefix, in lower case; at least one
 */
record WrittenKey(PropertySource<?> source, String key, String parent, String prefix, List<String> words) {

	private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{N}]+");

	private static final Pattern LIKE_PREFIX = Pattern.compile("[kaf]{4,6}q[ue]*s?");

	private static final Pattern PREFIX = Pattern.compile("kafka(-|_*)queue");

	private static final Pattern SECRET = Pattern.compile("(?i).*(pass|secret|token|credential|jaas).*|.*(key|ur[il])");

	/**
	 * Splits a key. Returns null if it has nothing like our prefix, or nothing after it.
	 * @param name the key, without the prefix that all variables of the application have
	 */
	static @Nullable WrittenKey of(PropertySource<?> source, String key, String name) {
		String text = name.toLowerCase(Locale.ROOT);
		List<MatchResult> words = WORD.matcher(text).results().toList();
		for (int first = 0; first < words.size(); first++) {
			for (int last = first; last <= first + 1 && last + 1 < words.size(); last++) {
				String joined = words.get(first).group() + ((last > first) ? words.get(last).group() : "");
				if (LIKE_PREFIX.matcher(joined).matches() || Spelling.isTypoOf(joined, "kafkaqueue")) {
					int start = words.get(first).start();
					int end = words.get(last).end();
					return new WrittenKey(source, key, text.substring(0, start), text.substring(start, end),
							wordsOf(text.substring(end)));
				}
			}
		}
		return null;
	}

	/** A key as it would be read if it stood under one of our blocks. */
	static WrittenKey under(String block, PropertySource<?> source, String key) {
		List<String> words = wordsOf(block + "." + key);
		return new WrittenKey(source, key, "", "", words.subList(wordsOf(VariableNames.PREFIX).size(), words.size()));
	}

	static List<String> wordsOf(String text) {
		return WORD.matcher(text.toLowerCase(Locale.ROOT)).results().map(MatchResult::group).toList();
	}

	boolean hasExactPrefix() {
		return PREFIX.matcher(this.prefix).matches();
	}

	/** Whether it has the form of a variable, even if it stands in a file. */
	boolean looksLikeVariable() {
		return !this.key.contains(".") && !this.prefix.isEmpty();
	}

	boolean isVariable() {
		return this.source instanceof SystemEnvironmentPropertySource;
	}

	String value() {
		return String.valueOf(this.source.getProperty(this.key));
	}

	/** Its name and origin, and its value unless that may be a secret. */
	String describe() {
		return this.key + (SECRET.matcher(this.key).matches() ? " is set" : " is set to '" + value() + "'") + " ("
				+ PropertySourceOrigin.get(this.source, this.key) + ")";
	}

}
