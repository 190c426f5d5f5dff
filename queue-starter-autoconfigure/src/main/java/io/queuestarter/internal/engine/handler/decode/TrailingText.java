package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

import org.springframework.kafka.support.converter.ConversionException;

/**
 * Finds text after the first JSON value, for Spring Kafka's JSON deserializers and
 * converters. Their mappers may ignore such text, and belong to the application. This
 * class only matches brackets and quotes, which costs less than parsing twice, and works
 * with either version of Jackson. Whether the first value is well-formed is left to the
 * mapper.
 */
final class TrailingText {

	private static final Pattern SPRINGS_READERS = Pattern
		.compile("org\\.springframework\\.kafka\\.support\\.\\w+\\.\\w*Json(Deserializer|MessageConverter)");

	private static final Pattern LITERAL = Pattern.compile("-?\\d[\\d.eE+-]*|true|false|null");

	private TrailingText() {
	}

	static boolean isSpringsReader(Class<?> type) {
		return SPRINGS_READERS.matcher(type.getName()).matches();
	}

	/**
	 * Throws if anything but white space follows the first value.
	 * @param part "key" or "value"
	 */
	static void refuse(String part, byte[] json) {
		if (isIn(json)) {
			throw new ConversionException(describe(part), null);
		}
	}

	static String describe(String part) {
		return "The " + part + " continues after its first JSON value. Send one value in each record, or an array";
	}

	static boolean isIn(byte[] json) {
		boolean hasByteOrderMark = json.length > 2 && json[0] == (byte) 0xEF && json[1] == (byte) 0xBB;
		return skipSpace(json, endOfValue(json, skipSpace(json, hasByteOrderMark ? 3 : 0))) < json.length;
	}

	private static int skipSpace(byte[] json, int from) {
		int index = from;
		while (index < json.length && " \t\r\n".indexOf(json[index]) >= 0) {
			index++;
		}
		return index;
	}

	/**
	 * The index after a value, or the length if it is not plain JSON. A mapper may also
	 * read comments, single quotes, UTF-16 or a binary format.
	 */
	private static int endOfValue(byte[] json, int start) {
		if (start < json.length && "{[\"".indexOf(json[start]) < 0) {
			return endOfLiteral(json, start);
		}
		int depth = 0;
		int index = start;
		while (index < json.length) {
			switch (json[index++]) {
				case '{', '[' -> depth++;
				case '}', ']' -> depth--;
				case '"' -> index = endOfString(json, index);
				case '/', '#', '\'', 0 -> index = json.length;
				default -> {
					// Other characters do not change the depth.
				}
			}
			if (depth == 0) {
				break;
			}
		}
		return index;
	}

	private static int endOfString(byte[] json, int afterQuote) {
		int index = afterQuote;
		while (index < json.length && json[index] != '"') {
			index += (json[index] == '\\') ? 2 : 1;
		}
		return Math.min(index + 1, json.length);
	}

	/** The end of a number, a boolean or {@code null}. */
	private static int endOfLiteral(byte[] json, int start) {
		int index = start;
		while (index < json.length && "0123456789+-.Eaeflnrstu".indexOf(json[index]) >= 0) {
			index++;
		}
		boolean isLiteral = LITERAL.matcher(new String(json, start, index - start, StandardCharsets.US_ASCII))
			.matches();
		return (isLiteral && index < json.length && json[index] != 0) ? index : json.length;
	}

}
