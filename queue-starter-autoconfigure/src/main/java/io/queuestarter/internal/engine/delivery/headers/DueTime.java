package io.queuestarter.internal.engine.delivery.headers;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;

/**
 * Parses the time for which a record is scheduled, from the header
 * {@link QueueSchedule#HEADER}. It accepts the forms that common languages and databases
 * write: a number since 1970, as text or as eight bytes, and a date and time with an
 * offset or zone. Fractions of a millisecond are rounded up, so that no record runs
 * early.
 */
final class DueTime {

	private static final int MAX_BYTES = 128;

	private static final int MAX_QUOTED_LENGTH = 50;

	private static final String EXAMPLE = "2026-12-24T08:00:00Z";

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

	private static final Pattern REGION = Pattern.compile("\\[?([A-Za-z]+/[\\w/+-]+)]?");

	/**
	 * Digits of a time in seconds since 1970, which has had ten since September 2001.
	 */
	private static final int SECONDS_DIGITS = 10;

	private static final int MILLIS_DIGITS = 13;

	private static final int NANOS_DIGITS = 19;

	private static final long YEAR_2020 = Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

	private DueTime() {
	}

	/**
	 * Parses the value of the header.
	 * @return milliseconds since 1970
	 * @throws ConversionException if the value is not a time
	 */
	static long read(byte @Nullable [] value) {
		try {
			// A binary long. Text never begins with a zero byte.
			if (value != null && value.length == Long.BYTES && value[0] == 0) {
				return ofNumber(BigDecimal.valueOf(ByteBuffer.wrap(value).getLong()), value);
			}
			String text = text(value);
			if (NUMBER.matcher(text).matches()) {
				return ofNumber(new BigDecimal(text), value);
			}
			return ofText(text, value).plusNanos(999_999).toEpochMilli();
		}
		catch (DateTimeException | ArithmeticException ex) {
			throw invalid(value, "a time such as " + EXAMPLE + " or milliseconds since 1970", ex);
		}
	}

	/**
	 * Converts a number to milliseconds. Its digits give the unit: 10 mean seconds, 13
	 * milliseconds, 16 microseconds and 19 nanoseconds.
	 */
	private static long ofNumber(BigDecimal number, byte @Nullable [] value) {
		if (number.signum() == 0) {
			return 0;
		}
		int digits = number.precision() - number.scale();
		if (number.signum() < 0 || digits < SECONDS_DIGITS || digits > NANOS_DIGITS
				|| (digits - SECONDS_DIGITS) % 3 != 0) {
			throw invalid(value, "a time in seconds or milliseconds since 1970 and not a delay", null);
		}
		long millis = number.movePointRight(MILLIS_DIGITS - digits).setScale(0, RoundingMode.CEILING).longValueExact();
		// A round number such as 10^15 means "never". As microseconds it would be
		// September 2001, so it is read as milliseconds, far in the future.
		return (digits > MILLIS_DIGITS && millis < YEAR_2020) ? number.toBigInteger().longValueExact() : millis;
	}

	private static Instant ofText(String text, byte @Nullable [] value) {
		Matcher local = LOCAL.matcher(text);
		if (!local.matches()) {
			return OffsetDateTime.parse(text,
					text.contains(" ") ? DateTimeFormatter.RFC_1123_DATE_TIME : DateTimeFormatter.ISO_OFFSET_DATE_TIME)
				.toInstant();
		}
		LocalDateTime time = LocalDateTime.parse(local.group(1) + "T" + local.group(2).replace(',', '.'));
		Matcher offset = OFFSET.matcher(local.group(3));
		if (offset.matches()) {
			return time.toInstant((offset.group(1) != null) ? ZoneOffset.of(offset.group(1)) : ZoneOffset.UTC);
		}
		Matcher region = REGION.matcher(local.group(3));
		if (!region.matches()) {
			throw invalid(value, "a time with a zone or an offset such as " + EXAMPLE, null);
		}
		return time.atZone(ZoneId.of(region.group(1))).withLaterOffsetAtOverlap().toInstant();
	}

	/** The value as text. A value above the maximum length is cut, and stays invalid. */
	private static String text(byte @Nullable [] value) {
		return (value != null) ? LenientHeaders
			.unquoted(new String(value, 0, Math.min(value.length, MAX_BYTES), StandardCharsets.UTF_8)) : "";
	}

	static ConversionException invalid(byte @Nullable [] value, String expected, @Nullable Throwable cause) {
		String text = text(value);
		String quoted = (text.length() <= MAX_QUOTED_LENGTH) ? text : text.substring(0, MAX_QUOTED_LENGTH) + "...";
		return new ConversionException("Header '" + QueueSchedule.HEADER + "' must be " + expected + ", but is '"
				+ Text.printable(quoted) + "'", cause);
	}

}
