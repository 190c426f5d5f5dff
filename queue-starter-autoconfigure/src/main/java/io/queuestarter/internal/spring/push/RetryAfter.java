package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalField;
import java.util.EnumSet;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.TimeParser;

/**
 * Reads the header {@code Retry-After} of RFC 9110.
 */
final class RetryAfter {

	/**
	 * The preferred format, that of RFC 850 and that of C's {@code asctime}. Spring's
	 * {@code HttpHeaders} reads them, too, but an application need not have Spring Web.
	 */
	private static final DateTimeFormatter DATE = new DateTimeFormatterBuilder()
		.appendOptional(DateTimeFormatter.RFC_1123_DATE_TIME)
		.appendPattern("[EEEE, dd-MMM-yy HH:mm:ss 'GMT'][EEE MMM ppd HH:mm:ss yyyy]")
		.toFormatter(Locale.US)
		// Without the day of the week, which adds nothing.
		.withResolverFields(EnumSet.complementOf(EnumSet.of(ChronoField.DAY_OF_WEEK)).toArray(TemporalField[]::new))
		.withZone(ZoneOffset.UTC);

	private RetryAfter() {
	}

	/** Returns the delay, or null if the text is neither seconds nor a date. */
	static @Nullable Duration of(String text, Instant now) {
		// Some services add a fraction.
		if (text.matches("[0-9]+(\\.[0-9]*)?")) {
			return Duration.ofMillis((long) Math.ceil(Math.min(Double.parseDouble(text), Integer.MAX_VALUE) * 1000));
		}
		try {
			Instant end = dateOf(text);
			return end.isAfter(now) ? Duration.between(now, end) : Duration.ZERO;
		}
		catch (TimeParser.NoTimeException ex) {
			return null;
		}
	}

	/** Some services write a time in another form than those of HTTP. */
	private static Instant dateOf(String text) {
		try {
			return DATE.parse(text, Instant::from);
		}
		catch (DateTimeParseException ex) {
			return Instant.ofEpochMilli(TimeParser.toMillis(text));
		}
	}

}
