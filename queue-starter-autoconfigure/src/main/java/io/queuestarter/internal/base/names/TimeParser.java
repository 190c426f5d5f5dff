package io.queuestarter.internal.base.names;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Parses a point in time, for headers and requests alike. It accepts the forms that
 * common languages and databases write: a number since 1970, and a date and time with an
 * offset or zone. Fractions of a millisecond are rounded up, so that no record runs
 * early.
 */
public final class TimeParser {

	/** No time is longer, and a huge number would take long to parse. */
	private static final int MAX_LENGTH = 128;

	private static final String EXAMPLE = "2026-12-24T08:00:00Z";

	private static final String ANY_TIME = "a time such as " + EXAMPLE + " or milliseconds since 1970";

	private static final Pattern NUMBER = Pattern.compile("[+-]?\\d+(\\.\\d+)?([eE]\\+?\\d{1,2})?");

	/**
	 * Its groups are the date, the time of day, and the rest with the offset or zone.
	 */
	private static final Pattern LOCAL = Pattern
		.compile("(\\d{4}-\\d\\d-\\d\\d)[Tt ](\\d\\d:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?) ?(.*)");

	/**
	 * An offset from UTC, with optional suffixes: Java appends the region, and Go appends
	 * a zone abbreviation and its monotonic clock.
	 */
	private static final Pattern OFFSET = Pattern.compile(
			"(?i)(?:(?:(?:UTC|GMT) ?)?([+-]\\d\\d?(?::?\\d\\d){0,2})(?: [A-Z]{3,5}| [+-]\\d{2,4})?|Z|UTC|GMT)(?:\\[[^]]+])?(?: m=[+-][\\d.]+)?");

	private static final Pattern END_OF_DAY = Pattern.compile("24:00(:00([.,]0+)?)?");

	private static final Pattern REGION = Pattern.compile("\\[?([A-Za-z]+/[\\w/+-]+)]?");

	/**
	 * Digits of a time in seconds since 1970, which has had ten since September 2001.
	 */
	private static final int SECONDS_DIGITS = 10;

	private static final int MILLIS_DIGITS = 13;

	private static final int NANOS_DIGITS = 19;

	private static final long YEAR_2020 = Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

	private TimeParser() {
	}

	/**
	 * Parses a text without surrounding spaces.
	 * @return milliseconds since 1970
	 * @throws NoTimeException if the text is not a time, or is ambiguous
	 */
	public static long toMillis(String text) {
		if (text.length() > MAX_LENGTH) {
			throw new NoTimeException(ANY_TIME, null);
		}
		try {
			return NUMBER.matcher(text).matches() ? ofNumber(new BigDecimal(text))
					: ofText(text).plusNanos(999_999).toEpochMilli();
		}
		catch (DateTimeException | ArithmeticException ex) {
			throw new NoTimeException(ANY_TIME, ex);
		}
	}

	/**
	 * Converts a number to milliseconds. Its digits give the unit: 10 mean seconds, 13
	 * milliseconds, 16 microseconds and 19 nanoseconds.
	 */
	private static long ofNumber(BigDecimal number) {
		if (number.signum() == 0) {
			return 0;
		}
		int digits = number.precision() - number.scale();
		if (number.signum() < 0 || digits < SECONDS_DIGITS || digits > NANOS_DIGITS
				|| (digits - SECONDS_DIGITS) % 3 != 0) {
			throw new NoTimeException("a time in seconds or milliseconds since 1970 and not a delay", null);
		}
		long millis = number.movePointRight(MILLIS_DIGITS - digits).setScale(0, RoundingMode.CEILING).longValueExact();
		// A round number such as 10^15 means "never". As microseconds it would be
		// September 2001, so it is read as milliseconds, far in the future.
		return (digits > MILLIS_DIGITS && millis < YEAR_2020) ? number.toBigInteger().longValueExact() : millis;
	}

	private static Instant ofText(String text) {
		Matcher local = LOCAL.matcher(text);
		if (!local.matches()) {
			return OffsetDateTime.parse(text,
					text.contains(" ") ? DateTimeFormatter.RFC_1123_DATE_TIME : DateTimeFormatter.ISO_OFFSET_DATE_TIME)
				.toInstant();
		}
		// ISO 8601 calls the end of a day 24:00, which LocalDateTime does not read.
		LocalDateTime time = END_OF_DAY.matcher(local.group(2)).matches()
				? LocalDate.parse(local.group(1)).plusDays(1).atStartOfDay()
				: LocalDateTime.parse(local.group(1) + "T" + local.group(2).replace(',', '.'));
		Matcher offset = OFFSET.matcher(local.group(3));
		if (offset.matches()) {
			return time.toInstant((offset.group(1) != null) ? ZoneOffset.of(offset.group(1)) : ZoneOffset.UTC);
		}
		Matcher region = REGION.matcher(local.group(3));
		if (!region.matches()) {
			throw new NoTimeException("a time with a zone or an offset such as " + EXAMPLE, null);
		}
		return time.atZone(ZoneId.of(region.group(1))).withLaterOffsetAtOverlap().toInstant();
	}

	/** Says that a text is not a time. The message is what the text must be instead. */
	public static final class NoTimeException extends IllegalArgumentException {

		private static final long serialVersionUID = 1L;

		private NoTimeException(String expected, @Nullable Throwable cause) {
			super(expected, cause);
		}

	}

}
