package io.queuestarter.internal.spring.push;

import java.text.ParsePosition;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

/**
 * Reads the header {@code Retry-After} of RFC 9110.
 */
final class RetryAfter {

	/** Longer numbers could overflow, and mean more than any queue waits. */
	private static final int MAX_DIGITS = 9;

	/** A year with two digits is read as at most 49 years ago, or 50 years ahead. */
	private static final int YEARS_BACK = 49;

	private RetryAfter() {
	}

	/** Returns the delay, or null if the text is neither seconds nor a date. */
	static @Nullable Duration of(String text, Instant now) {
		if (text.matches("[0-9]+")) {
			String digits = text.replaceFirst("^0+(?=.)", "");
			return Duration.ofSeconds((digits.length() <= MAX_DIGITS) ? Long.parseLong(digits) : Integer.MAX_VALUE);
		}
		// The day of the week adds nothing.
		String date = text.replaceFirst("^[A-Za-z]+,? +", "");
		for (DateTimeFormatter format : formats(now)) {
			ParsePosition position = new ParsePosition(0);
			if (format.withZone(ZoneOffset.UTC)
				.toFormat(Instant::from)
				.parseObject(date, position) instanceof Instant end && position.getIndex() == date.length()) {
				return end.isAfter(now) ? Duration.between(now, end) : Duration.ZERO;
			}
		}
		return null;
	}

	/** The preferred format, that of RFC 850 and that of C's {@code asctime}. */
	private static List<DateTimeFormatter> formats(Instant now) {
		return List.of(DateTimeFormatter.RFC_1123_DATE_TIME,
				new DateTimeFormatterBuilder().appendPattern("dd-MMM-")
					.appendValueReduced(ChronoField.YEAR, 2, 4, now.atZone(ZoneOffset.UTC).getYear() - YEARS_BACK)
					.appendPattern(" HH:mm:ss 'GMT'")
					.toFormatter(Locale.US),
				DateTimeFormatter.ofPattern("MMM [ ]d HH:mm:ss yyyy", Locale.US));
	}

}
