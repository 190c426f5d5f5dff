package io.queuestarter.internal.base.context;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads the headers that producers set, and tolerates differences in spelling. Gateways
 * change the case and the dashes of names, so {@code Tenant_Id} counts as {@code
 * tenant-id}. Spring writes values such as enums as JSON, so quotes around a value are
 * removed.
 */
public final class LenientHeaders {

	private LenientHeaders() {
	}

	/**
	 * Finds the last header with a name, or else with {@link #isNamed another spelling}
	 * of it.
	 */
	public static @Nullable Header last(Headers headers, String name) {
		Header found = null;
		for (Header header : headers.toArray()) {
			if (isNamed(header.key(), name)
					&& (found == null || header.key().equals(name) || !found.key().equals(name))) {
				found = header;
			}
		}
		return found;
	}

	/**
	 * Whether the key of a header is the expected name, ignoring case, surrounding
	 * spaces, and the difference between '-' and '_'.
	 */
	public static boolean isNamed(String key, String name) {
		String stripped = key.strip();
		boolean isSame = stripped.length() == name.length();
		for (int index = 0; isSame && index < name.length(); index++) {
			isSame = fold(stripped.charAt(index)) == fold(name.charAt(index));
		}
		return isSame;
	}

	private static char fold(char character) {
		return (character == '_') ? '-' : Character.toLowerCase(character);
	}

	/**
	 * Reads the value of the {@link #last} header with a name, without surrounding spaces
	 * and pairs of quotes. A binary value, such as a number of four bytes, is written as
	 * {@code 0x000000c8}, so that different values stay different.
	 * @return the text, or {@code null} if there is no value
	 */
	public static @Nullable String text(Headers headers, String name) {
		Header header = last(headers, name);
		return (header != null) ? text(header.value()) : null;
	}

	/** Reads one value, as {@link #text(Headers, String)} does. */
	public static @Nullable String text(byte @Nullable [] value) {
		if (value == null) {
			return null;
		}
		String text = unquoted(new String(value, StandardCharsets.UTF_8));
		return isBinary(text, value) ? "0x" + HexFormat.of().formatHex(value) : text;
	}

	/**
	 * Whether a value has control characters or is not valid UTF-8. A single byte that
	 * looks like padding, such as 9 (tab) or 10 (line feed), counts as a binary number,
	 * unless it is a space.
	 */
	private static boolean isBinary(String text, byte[] value) {
		boolean isBinary = text.isEmpty() && value.length == 1 && value[0] != ' ';
		for (int index = 0; !isBinary && index < text.length(); index++) {
			char character = text.charAt(index);
			isBinary = character == '\uFFFD'
					|| (Character.isISOControl(character) && !Character.isWhitespace(character));
		}
		return isBinary;
	}

	/**
	 * Removes the spaces and the pairs of quotes around a value. A quote without a
	 * partner stays, because {@code Kids'} and {@code Kids} may be two tenants.
	 */
	public static String unquoted(String value) {
		return strip(value, true);
	}

	/**
	 * Also removes a quote without a partner. Use it for times, for the names of topics
	 * and headers, and for loose comparisons.
	 */
	public static String bare(String value) {
		return strip(value, false);
	}

	private static String strip(String value, boolean needsPairs) {
		int start = 0;
		int end = value.length();
		while (start < end) {
			char first = value.charAt(start);
			char last = value.charAt(end - 1);
			if (isSpace(first) || (isQuote(first) && !needsPairs)) {
				start++;
			}
			else if (isSpace(last) || (isQuote(last) && !needsPairs)) {
				end--;
			}
			else if (isQuote(first) && first == last && end - start > 1) {
				start++;
				end--;
			}
			else {
				break;
			}
		}
		return value.substring(start, end);
	}

	private static boolean isSpace(char character) {
		return Character.isWhitespace(character) || Character.isSpaceChar(character) || character == '\uFEFF';
	}

	private static boolean isQuote(char character) {
		return character == '"' || character == '\'';
	}

	/** Whether the exact name has a value, so that other spellings do not count. */
	static boolean hasExactly(Header[] headers, String name) {
		for (Header header : headers) {
			if (header.key().equals(name) && header.value() != null) {
				return true;
			}
		}
		return false;
	}

}
