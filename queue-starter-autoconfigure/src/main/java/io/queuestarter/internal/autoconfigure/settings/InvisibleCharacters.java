package io.queuestarter.internal.autoconfigure.settings;

import java.util.Locale;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;

/**
 * Finds no-break spaces and other invisible characters in configuration keys. Text that
 * is copied from a web page often has them. YAML does not take them for indentation, so
 * they become part of a key, and the setting is silently ignored.
 */
public final class InvisibleCharacters {

	/** The advice to add to a message about such characters. */
	public static final String FIX = "Replace all such characters in the file with plain spaces.";

	/** Matches such a character at the start or end of a segment of a key. */
	private static final Pattern INVISIBLE = Pattern
		.compile(String.format(Locale.ROOT, "(?<=^|[.:])%1$s|%1$s(?=$|\\.)", "[\\p{Z}\\p{Cf}&&[^ ]]"));

	private InvisibleCharacters() {
	}

	/**
	 * Searches the keys of the configuration files.
	 * @param environment the environment that has read the files
	 * @return a sentence that names the first such character, its file and its line; it
	 * does not quote the line, which may hold a password
	 */
	public static Optional<String> inKeys(ConfigurableEnvironment environment) {
		return inKeys(environment, (earlier, key) -> true);
	}

	/** Searches only the indentation of the lines that continue our block. */
	static Optional<String> afterOurKeys(ConfigurableEnvironment environment) {
		return inKeys(environment,
				(earlier, key) -> VariableNames.hasPrefix(earlier) && INVISIBLE.matcher(key).lookingAt());
	}

	private static Optional<String> inKeys(ConfigurableEnvironment environment, BiPredicate<String, String> counts) {
		for (PropertySource<?> source : environment.getPropertySources()) {
			if (source instanceof OriginTrackedMapPropertySource file) {
				String earlier = "";
				for (String key : file.getPropertyNames()) {
					Matcher found = INVISIBLE.matcher(key);
					if (found.find() && counts.test(earlier, key)) {
						return Optional.of(String.format(Locale.ROOT,
								"The key of the value at %s has the invisible character %s, so its setting is not read.",
								file.getOrigin(key), nameOf(found.group().codePointAt(0))));
					}
					earlier = key;
				}
			}
		}
		return Optional.empty();
	}

	/**
	 * Searches the beginnings of the lines of a text.
	 * @param text a part of a file
	 * @return the first character of that kind, as in {@code U+00A0 (no-break space)}
	 */
	public static Optional<String> inIndentation(String text) {
		return text.lines()
			.flatMap((line) -> INVISIBLE.matcher(line.trim()).results())
			.findFirst()
			.map((found) -> nameOf(found.group().codePointAt(0)));
	}

	private static String nameOf(int character) {
		return String.format(Locale.ROOT, "U+%04X (%s)", character,
				Character.getName(character).toLowerCase(Locale.ROOT));
	}

}
