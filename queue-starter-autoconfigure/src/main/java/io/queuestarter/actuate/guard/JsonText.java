package io.queuestarter.actuate.guard;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Writes an answer as the documented JSON, which is what Spring Boot's default mapper
 * writes: each component of a record under its name, even if it is null, and times and
 * constants as text. It uses no library, because an application may have Jackson 2,
 * Jackson 3 or neither. <em>Not thread-safe.</em>
 */
final class JsonText {

	private final StringBuilder json = new StringBuilder();

	private JsonText() {
	}

	static byte[] write(Object answer) {
		JsonText text = new JsonText();
		text.append(answer);
		return text.json.toString().getBytes(StandardCharsets.UTF_8);
	}

	private void append(@Nullable Object value) {
		if (value == null || value instanceof Boolean
				|| (value instanceof Number number && Double.isFinite(number.doubleValue()))) {
			this.json.append(value);
		}
		else if (value instanceof Record record) {
			append(fields(record));
		}
		else if (value instanceof Map<?, ?> map) {
			appendAll('{', map.entrySet(), this::appendField, '}');
		}
		else if (value instanceof Collection<?> elements) {
			appendAll('[', elements, this::append, ']');
		}
		else {
			appendQuoted(value.toString());
		}
	}

	private static Map<String, @Nullable Object> fields(Record record) {
		Map<String, @Nullable Object> fields = new LinkedHashMap<>();
		for (RecordComponent component : record.getClass().getRecordComponents()) {
			Method accessor = component.getAccessor();
			ReflectionUtils.makeAccessible(accessor);
			fields.put(component.getName(), ReflectionUtils.invokeMethod(accessor, record));
		}
		return fields;
	}

	private <T> void appendAll(char open, Collection<T> elements, Consumer<T> appender, char close) {
		this.json.append(open);
		String separator = "";
		for (T element : elements) {
			this.json.append(separator);
			appender.accept(element);
			separator = ",";
		}
		this.json.append(close);
	}

	private void appendField(Map.Entry<?, ?> field) {
		appendQuoted(String.valueOf(field.getKey()));
		this.json.append(':');
		append(field.getValue());
	}

	/** Surrogates are escaped, because UTF-8 cannot encode half of a pair. */
	private void appendQuoted(String text) {
		this.json.append('"');
		for (int index = 0; index < text.length(); index++) {
			char character = text.charAt(index);
			int escape = "\"\\\b\f\n\r\t".indexOf(character);
			if (escape >= 0) {
				this.json.append('\\').append("\"\\bfnrt".charAt(escape));
			}
			else if (character < ' ' || Character.isSurrogate(character)) {
				this.json.append("\\u").append(HexFormat.of().toHexDigits(character));
			}
			else {
				this.json.append(character);
			}
		}
		this.json.append('"');
	}

}
