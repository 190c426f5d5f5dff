package io.queuestarter.internal.autoconfigure.settings;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginProvider;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.io.Resource;
import org.springframework.util.ClassUtils;
import org.springframework.util.unit.DataSize;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.names.WrittenRate;

/**
 * Refuses numbers that would not mean what was written. Spring cuts {@code 2.5} to 2 for
 * a whole number, and YAML reads {@code 1.000} as 1, {@code 010} as 8 and {@code 1:30} as
 * 90. Only the text in the file tells {@code 1.000} from {@code 1.0}, so it is read
 * again. YAML also reads the country {@code NO} as {@code false}. <em>Not
 * thread-safe.</em>
 */
final class WrittenNumbers {

	private static final Logger LOGGER = LoggerFactory.getLogger(WrittenNumbers.class);

	/** Finds a number where a YAML value begins, after its anchor or tag. */
	private static final Pattern NUMBER = Pattern.compile("(?:[&!]\\S+\\s+)*([+-]?[\\d.][\\w.:+-]*)");

	private static final Pattern BOOLEAN_WORD = Pattern.compile("(?i)(?:[&!]\\S+\\s+)*(yes|no|on|off)\\b");

	/** The settings that are compared with headers. Elsewhere, 'off' can mean 'none'. */
	private static final Pattern HEADER_VALUE = Pattern.compile(".*\\.(values(\\[\\d+])?|zone\\.own)");

	/** The settings that are a {@link WrittenRate}. */
	private static final Pattern RATE = Pattern.compile(".*\\.dispatch\\.(rate\\.(records|cost)|tenant-?rate)");

	private static final Pattern PER_SECOND = Pattern
		.compile("kafka-queue\\.(.*\\.dispatch\\.rate\\.size|dlq\\.merge-?rate)");

	private static final Pattern THOUSANDS = Pattern.compile("[+-]?[1-9]\\d{0,2}([.,']\\d{3})+");

	private final Map<Resource, List<String>> files = new HashMap<>();

	/**
	 * Checks a value if YAML or JSON has read it as a number or a boolean.
	 * @param type the type of its setting
	 */
	void check(ConfigurationProperty property, Class<?> type) {
		if (property.getValue() instanceof Number number) {
			checkNumber(property, number, type);
		}
		else if (property.getValue() instanceof Boolean
				&& HEADER_VALUE.matcher(property.getName().toString()).matches()) {
			String word = writtenAt(property.getOrigin(), BOOLEAN_WORD);
			if (word != null) {
				throw changedText(property, word);
			}
		}
	}

	private void checkNumber(ConfigurationProperty property, Number number, Class<?> type) {
		String written = writtenAt(property.getOrigin(), NUMBER);
		String text = (written != null) ? written : number.toString();
		if (!isRate(property) && (type == String.class || Iterable.class.isAssignableFrom(type))
				&& !text.equals(number.toString())) {
			throw changedText(property, text);
		}
		if (text.contains(":")) {
			throw refusal(property, text, "which YAML reads in base 60, as " + number,
					"Write " + (isRate(property) ? WrittenRate.FORMAT : formOf(type)) + ".");
		}
		if (text.matches("[+-]?0[\\d_]+") && Math.abs(number.longValue()) > 7 && !isFloating(number)) {
			throw refusal(property, text, "which YAML reads as the octal number " + number, "Remove the leading 0.");
		}
		// Without its text, a 1.0 may have been written as 1.000.
		boolean isUnclear = (written != null) ? THOUSANDS.matcher(written).matches()
				: Math.abs(number.doubleValue()) < 1000;
		if (isWhole(type) && (number.doubleValue() != number.intValue() || (isFloating(number) && isUnclear))) {
			throw notWhole(property, text, Math.abs(number.doubleValue()) > Integer.MAX_VALUE);
		}
	}

	private static String formOf(Class<?> type) {
		return (type == Duration.class) ? "a duration such as 90s"
				: (type == DataSize.class) ? "a size such as 10MB" : "a plain number";
	}

	/**
	 * Whether a setting is a rate, which is a text although it may look like a number.
	 */
	static boolean isRate(ConfigurationProperty property) {
		return RATE.matcher(property.getName().toString()).matches();
	}

	/** Whether a setting is a size or a whole number that counts per second. */
	static boolean isPerSecond(ConfigurationPropertyName name) {
		return PER_SECOND.matcher(name.toString()).matches();
	}

	/**
	 * Returns a rate as it was written, so that its parser can tell 1.500 from 1.5.
	 * @param bound the text that Spring Boot has made of it
	 * @return the text, or null if it is empty
	 */
	@Nullable String rateText(ConfigurationProperty property, String bound) {
		if (!(property.getValue() instanceof Number number)) {
			return bound.isBlank() ? null : bound;
		}
		String written = writtenAt(property.getOrigin(), NUMBER);
		if (written == null && isFloating(number) && number.doubleValue() >= 1 && number.doubleValue() < 1000) {
			throw refusal(property, bound, "which may have been written with a separator for thousands",
					"Write it with its unit, as in " + bound + "/s.");
		}
		return (written != null) ? written : bound;
	}

	/**
	 * Refuses a duration without a unit, and warns of such a size. Spring Boot reads them
	 * as milliseconds and bytes, which is rarely what was meant. The number 0 needs none.
	 * @param text the value as it is written
	 */
	static void checkUnit(String location, String text, Object value) {
		boolean lacksUnit = text.matches("\\+?0*[1-9]\\d*");
		if (lacksUnit && value instanceof Duration) {
			throw new QueueConfigurationException(location + " is " + text + " without a unit.",
					"Add ms, s, m, h or d, as in " + text + "ms or " + text + "s.");
		}
		if (lacksUnit && value instanceof DataSize size) {
			LOGGER.warn("{} is {} without a unit, and is read as {} bytes; add B, KB or MB", location, text,
					size.toBytes());
		}
	}

	private static QueueConfigurationException changedText(ConfigurationProperty property, String text) {
		return refusal(property, text, "which YAML reads as " + property.getValue(),
				"Put it in quotes, or write " + property.getValue() + " to keep that value.");
	}

	/** Names the cause if a text could not be converted because of its number. */
	static void explain(ConfigurationProperty property, String text, Class<?> type) {
		if (isWhole(type) && text.matches("[+-]?[\\d.,][\\d.,'eE+-]*")) {
			throw notWhole(property, text, text.matches("[+-]?\\d+"));
		}
		if ((type == Duration.class || type == DataSize.class) && text.matches("[+-]?\\d*[.,]\\d.*")) {
			throw refusal(property, text, "but its number must be whole, and without separators",
					"Write it in a smaller unit, such as " + ((type == Duration.class) ? "1500ms." : "1536KB."));
		}
		if (isPerSecond(property.getName())) {
			throw refusal(property, text, "but it must be an amount per second",
					"Write it as in " + ((type == DataSize.class) ? "1MB/s" : "50/s") + ", and convert other periods.");
		}
	}

	private static QueueConfigurationException notWhole(ConfigurationProperty property, String text,
			boolean isTooLarge) {
		if (THOUSANDS.matcher(text).matches()) {
			return refusal(property, text, "which may be a fraction or have a separator for thousands",
					"It must be a whole number: if you mean thousands, write " + text.replaceAll("[.,']", "") + ".");
		}
		return isTooLarge ? refusal(property, text, "which is too large", "Set a smaller whole number.")
				: refusal(property, text, "but it must be a whole number", "Write it with digits only.");
	}

	private static QueueConfigurationException refusal(ConfigurationProperty property, String text, String cause,
			String action) {
		return new QueueConfigurationException(
				property.getName() + " (" + property.getOrigin() + ") is " + text + ", " + cause + ".", action);
	}

	private static boolean isWhole(Class<?> type) {
		return ClassUtils.resolvePrimitiveIfNecessary(type) == Integer.class;
	}

	private static boolean isFloating(Number number) {
		return !number.toString().matches("-?\\d+");
	}

	/** The text of a value in its file, or null if none of this form is there. */
	private @Nullable String writtenAt(@Nullable Origin origin, Pattern form) {
		if (origin instanceof OriginProvider wrapper) {
			return writtenAt(wrapper.getOrigin(), form);
		}
		if (!(origin instanceof TextResourceOrigin text) || text.getResource() == null || text.getLocation() == null) {
			return null;
		}
		List<String> lines = this.files.computeIfAbsent(text.getResource(), WrittenNumbers::read);
		String line = (text.getLocation().getLine() < lines.size()) ? lines.get(text.getLocation().getLine()) : "";
		Matcher value = form.matcher(line.substring(Math.min(text.getLocation().getColumn(), line.length())));
		return value.lookingAt() ? value.group(1) : null;
	}

	private static List<String> read(Resource file) {
		try {
			return file.getContentAsString(StandardCharsets.UTF_8).replace("\uFEFF", "").lines().toList();
		}
		catch (IOException | IllegalStateException ex) {
			LOGGER.debug("{} cannot be read again, so its numbers are checked without their text", file, ex);
			return List.of();
		}
	}

}
