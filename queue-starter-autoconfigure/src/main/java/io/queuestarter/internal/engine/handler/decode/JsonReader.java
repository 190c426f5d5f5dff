package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.converter.ConversionException;

/**
 * Reads JSON without silently cutting off fractions: an {@code int} accepts 25.0, but not
 * 25.99. Jackson can only accept both or refuse both. So the JSON is first read strictly.
 * If it does not fit, it is checked again as a tree in which 25.0 is a whole number. This
 * class also describes failures for the user. <em>Thread-safe.</em>
 *
 * @param json the application's mapper
 */
record JsonReader(JsonPayloads json) {

	static final String NOT_UTF8 = "The value is not valid UTF-8. Send JSON in UTF-8, or set the consumer property value.deserializer.encoding, such as to ISO-8859-1";

	@Nullable Object read(byte[] sent, Type type) throws Exception {
		byte[] bytes = this.json.fieldNames().correct("value", sent, type, false);
		try {
			return this.json.readStrictly(bytes, type);
		}
		catch (Exception ex) {
			if (this.json.fieldOf(ex) == null) {
				throw ex;
			}
			// The payload is not read from that tree, so that a BigDecimal keeps its
			// scale.
			this.json.checkFractions(bytes, type);
			return this.json.read(bytes, type);
		}
	}

	/** Describes why a value could not be read, without quoting its data. */
	String problem(Exception error, Type type, Object value) {
		if (error instanceof CharacterCodingException) {
			return NOT_UTF8;
		}
		if (error instanceof ConversionException) {
			return String.valueOf(error.getMessage());
		}
		List<Object> field = this.json.fieldOf(error);
		String text = (value instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8) : value.toString();
		if ((field == null || field.isEmpty()) && TrailingText.isIn(text.getBytes(StandardCharsets.UTF_8))) {
			return TrailingText.describe("value");
		}
		if (field == null) {
			return "The value is not valid JSON for " + type.getTypeName();
		}
		if (field.isEmpty() && text.stripLeading().startsWith("[")) {
			return "The value is a JSON array, but one " + type.getTypeName()
					+ " is expected. To read the array, take a List and set batch = \"false\"";
		}
		StringBuilder path = new StringBuilder();
		field.forEach((step) -> path
			.append((step instanceof Integer) ? "[" + step + "]" : (path.isEmpty() ? "" : ".") + step));
		return "The value does not fit " + type.getTypeName() + (field.isEmpty() ? "" : " at field '" + path + "'");
	}

}
