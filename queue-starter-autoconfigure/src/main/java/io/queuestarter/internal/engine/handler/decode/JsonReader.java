package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Reads JSON without silently cutting off fractions: an {@code int} accepts 25.0, but not
 * 25.99. Jackson can only accept both or refuse both. So the JSON is first read strictly.
 * If it does not fit, it is checked again with numbers such as 25.0 rewritten to 25. This
 * class also describes failures for the user. <em>Thread-safe.</em>
 *
 * @param json the application's mapper
 * @param topic where the JSON comes from
 */
record JsonReader(JsonPayloads json, String topic) {

	static final String NOT_UTF8 = "The value is not valid UTF-8. Send JSON in UTF-8, or set the consumer property value.deserializer.encoding, such as to ISO-8859-1";

	/**
	 * Matches a number as group 1, or a whole string, so that digits in strings are
	 * skipped.
	 */
	private static final Pattern STRING_OR_NUMBER = Pattern.compile(
			"\"(?:[^\"\\\\]++|\\\\.)*+\"?|(?<![\\d.])(\\d{1,40}+(?:\\.\\d{1,40}+)?+(?:[eE][+-]?\\d{1,2}+)?+)(?![\\d.eE])");

	@Nullable Object read(byte[] bytes, Type type) throws Exception {
		Object payload = readKeepingFractions(bytes, type);
		DroppedFields fields = this.json.droppedFields();
		if (fields != null && payload != null) {
			fields.check(this.topic, bytes, type, payload);
		}
		return payload;
	}

	private @Nullable Object readKeepingFractions(byte[] bytes, Type type) throws Exception {
		try {
			return this.json.readStrictly(bytes, type);
		}
		catch (Exception ex) {
			if (this.json.fieldOf(ex) == null) {
				throw ex;
			}
			// The rewritten JSON is only checked. The payload is read from the original,
			// which keeps the scale of a BigDecimal.
			this.json.readStrictly(withoutZeroFractions(bytes), type);
			return this.json.read(bytes, type);
		}
	}

	/**
	 * Rewrites numbers such as 25.0 to 25. Latin-1 is used because it leaves all other
	 * bytes as they are.
	 */
	private static byte[] withoutZeroFractions(byte[] bytes) {
		return STRING_OR_NUMBER.matcher(new String(bytes, StandardCharsets.ISO_8859_1))
			.replaceAll((token) -> Matcher.quoteReplacement(asWholeNumber(token)))
			.getBytes(StandardCharsets.ISO_8859_1);
	}

	private static String asWholeNumber(MatchResult token) {
		BigDecimal number = (token.group(1) != null) ? new BigDecimal(token.group(1)).stripTrailingZeros() : null;
		// Longer numbers are not rewritten, because Jackson reads the original as a
		// double, which has 15 exact digits.
		return (number != null && number.scale() <= 0 && number.precision() - number.scale() <= 15)
				? number.toPlainString() : token.group();
	}

	/** Describes why a value could not be read, without quoting its data. */
	String problem(Exception error, Type type, Object value) {
		if (error instanceof CharacterCodingException) {
			return NOT_UTF8;
		}
		List<Object> field = this.json.fieldOf(error);
		if (field == null) {
			return "The value is not valid JSON for " + type.getTypeName();
		}
		String text = (value instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8) : value.toString();
		if (field.isEmpty() && text.stripLeading().startsWith("[")) {
			return "The value is a JSON array, but one " + type.getTypeName()
					+ " is expected. To read the array, take a List and set batch = \"false\"";
		}
		StringBuilder path = new StringBuilder();
		field.forEach((step) -> path
			.append((step instanceof Integer) ? "[" + step + "]" : (path.isEmpty() ? "" : ".") + step));
		DroppedFields fields = this.json.droppedFields();
		String hint = (fields != null) ? fields.explain(this.topic, text.getBytes(StandardCharsets.UTF_8), type) : null;
		return "The value does not fit " + type.getTypeName() + (field.isEmpty() ? "" : " at field '" + path + "'")
				+ ((hint != null) ? ". " + hint : "");
	}

}
