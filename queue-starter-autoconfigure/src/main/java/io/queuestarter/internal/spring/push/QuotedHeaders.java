package io.queuestarter.internal.spring.push;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

import io.queuestarter.internal.base.names.JsonEscapes;

/**
 * Removes the quotes that Spring's {@code KafkaTemplate} puts around the values of
 * headers. It writes media types, enums, UUIDs and times as JSON strings.
 */
final class QuotedHeaders {

	/** The header in which Spring lists the headers that it has written, as JSON. */
	private static final String TYPES = "spring_json_header_types";

	/** A JSON string, or a text in single quotes. */
	private static final Pattern QUOTED = Pattern.compile("\\s*+(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"|'([^']*+)')\\s*+");

	private static final Pattern QUOTED_MEDIA_TYPE = Pattern.compile("\"[\\w.+*-]++/[\\w.+*-]++(;.*)?\"");

	private QuotedHeaders() {
	}

	/**
	 * Returns the text within the quotes. Any other value is unchanged, also if only its
	 * end has quotes, as in {@code text/plain; charset="utf-8"}.
	 */
	static byte[] unquoted(byte[] value) {
		String text = new String(value, StandardCharsets.UTF_8);
		Matcher quoted = QUOTED.matcher(text);
		// The replacement character shows that the value is binary.
		if (!quoted.matches() || text.indexOf('\uFFFD') >= 0) {
			return value;
		}
		String inner = (quoted.group(1) != null) ? JsonEscapes.decode(quoted.group(1)) : quoted.group(2);
		return inner.getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Whether Spring has put a header in quotes. Otherwise they may be a part of the
	 * value, as in an {@code If-Match}. Spring adds none to a {@code String}, but also
	 * lists a media type as one.
	 */
	static boolean isQuotedBySpring(Header header, Headers all) {
		byte[] value = header.value();
		Header types = (value != null && value.length > 0 && value[0] == '"') ? all.lastHeader(TYPES) : null;
		if (types == null || types.value() == null) {
			return false;
		}
		String listed = new String(types.value(), StandardCharsets.UTF_8);
		String entry = "\"" + header.key() + "\":";
		return listed.contains(entry + "\"java.lang.String\"")
				? QUOTED_MEDIA_TYPE.matcher(new String(value, StandardCharsets.UTF_8)).matches()
				: listed.contains(entry);
	}

}
