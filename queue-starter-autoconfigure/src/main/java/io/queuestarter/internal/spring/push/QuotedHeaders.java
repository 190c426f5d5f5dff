package io.queuestarter.internal.spring.push;

import java.nio.charset.StandardCharsets;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

/**
 * Removes the quotes that Spring's {@code KafkaTemplate} puts around the values of
 * headers. It writes media types, enums, UUIDs and times as JSON strings.
 */
final class QuotedHeaders {

	/** The header in which Spring lists the headers that it has written, as JSON. */
	private static final String TYPES = "spring_json_header_types";

	/** A JSON string, or a text in single quotes. */
	private static final Pattern QUOTED = Pattern.compile("\\s*+(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"|'([^']*+)')\\s*+");

	private static final Pattern ESCAPE = Pattern.compile("\\\\(u[0-9a-fA-F]{4}|[\"\\\\/bfnrt])");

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
		String inner = (quoted.group(1) != null) ? ESCAPE.matcher(quoted.group(1)).replaceAll(QuotedHeaders::unescaped)
				: quoted.group(2);
		return inner.getBytes(StandardCharsets.UTF_8);
	}

	private static String unescaped(MatchResult escape) {
		String code = escape.group(1);
		return Matcher.quoteReplacement(switch (code.charAt(0)) {
			case 'u' -> Character.toString(Integer.parseInt(code.substring(1), 16));
			case '/' -> code;
			default -> escape.group().translateEscapes();
		});
	}

	/**
	 * Whether Spring says that it has written a header, and has put it in quotes.
	 * Otherwise they may be a part of the value, as in an {@code If-Match}.
	 */
	static boolean isQuotedBySpring(Header header, Headers all) {
		byte[] value = header.value();
		Header types = (value != null && value.length > 0 && value[0] == '"') ? all.lastHeader(TYPES) : null;
		return types != null && types.value() != null
				&& new String(types.value(), StandardCharsets.UTF_8).contains("\"" + header.key() + "\":");
	}

}
