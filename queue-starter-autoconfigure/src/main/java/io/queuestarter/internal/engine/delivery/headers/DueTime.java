package io.queuestarter.internal.engine.delivery.headers;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.converter.ConversionException;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.TimeParser;

/**
 * Parses the time for which a record is scheduled, from the header
 * {@link QueueSchedule#HEADER}. Its value is a text for {@link TimeParser}, or a number
 * as eight bytes.
 */
final class DueTime {

	private static final int MAX_BYTES = 128;

	private static final int MAX_QUOTED_LENGTH = 50;

	/** Volatile; several rules in a row read the header of one record. */
	private static volatile @Nullable Parsed last;

	private DueTime() {
	}

	/**
	 * Parses the value of the header.
	 * @return milliseconds since 1970
	 * @throws ConversionException if the value is not a time
	 */
	static long read(byte @Nullable [] value) {
		Parsed known = last;
		if (known != null && Arrays.equals(known.value, value)) {
			return known.millis;
		}
		try {
			// A binary long begins with a zero byte, which text never does.
			long millis = TimeParser.toMillis((value != null && value.length == Long.BYTES && value[0] == 0)
					? Long.toString(ByteBuffer.wrap(value).getLong()) : text(value));
			last = (value != null && value.length <= MAX_BYTES) ? new Parsed(value.clone(), millis) : null;
			return millis;
		}
		catch (TimeParser.NoTimeException ex) {
			throw invalid(value, String.valueOf(ex.getMessage()), ex.getCause());
		}
	}

	/** The value as text. A value above the maximum length is cut, and stays invalid. */
	private static String text(byte @Nullable [] value) {
		return (value != null)
				? LenientHeaders.bare(new String(value, 0, Math.min(value.length, MAX_BYTES), StandardCharsets.UTF_8))
				: "";
	}

	static ConversionException invalid(byte @Nullable [] value, String expected, @Nullable Throwable cause) {
		String text = text(value);
		String quoted = (text.length() <= MAX_QUOTED_LENGTH) ? text : text.substring(0, MAX_QUOTED_LENGTH) + "...";
		return new ConversionException("Header '" + QueueSchedule.HEADER + "' must be " + expected + ", but is '"
				+ Text.printable(quoted) + "'", cause);
	}

	@SuppressWarnings("ArrayRecordComponent")
	private record Parsed(byte[] value, long millis) {
	}

}
