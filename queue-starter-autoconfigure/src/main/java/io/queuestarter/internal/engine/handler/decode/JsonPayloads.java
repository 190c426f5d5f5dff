package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.handler.decode.fields.FieldNames;

/**
 * Reads and writes payloads with the application's JSON mapper. The interface hides the
 * mapper's version, because Spring Boot 3 has Jackson 2, and Spring Boot 4 has Jackson 3.
 */
public interface JsonPayloads {

	/**
	 * Reads a payload.
	 * @param json bytes in UTF-8
	 * @param type parameter type of a handler
	 * @return the payload, {@code null} for the JSON {@code null}
	 * @throws Exception if the JSON is malformed or does not match the type
	 */
	@Nullable Object read(byte[] json, Type type) throws Exception;

	/**
	 * Reads a payload like {@link #read}, but refuses any number with a decimal point
	 * where the type has a whole number, unless the application enables
	 * {@code ACCEPT_FLOAT_AS_INT}. It also refuses text after the first value, unless the
	 * application disables {@code FAIL_ON_TRAILING_TOKENS}.
	 */
	@Nullable Object readStrictly(byte[] json, Type type) throws Exception;

	/**
	 * Throws like {@link #readStrictly}, but takes a number such as 25.0 for a whole one.
	 */
	void checkFractions(byte[] json, Type type) throws Exception;

	/**
	 * Whether a number with a decimal point or an exponent may stand for a whole one. A
	 * larger number may not, because Jackson reads it as a double, which has 15 exact
	 * digits.
	 */
	static boolean isWhole(BigDecimal number) {
		return number.abs().compareTo(BigDecimal.valueOf(1_000_000_000_000_000L)) < 0
				&& number.stripTrailingZeros().scale() <= 0;
	}

	/**
	 * The field at which valid JSON does not match its type.
	 * @param error a failure to read
	 * @return the names and indexes that lead to it; empty for the whole value, and
	 * {@code null} if the JSON is malformed
	 */
	@Nullable List<Object> fieldOf(Exception error);

	/**
	 * One element of {@link #fieldOf}. The key of a map or of a {@code @JsonAnySetter} is
	 * data of the record, and the path goes into logs and reports, so an asterisk stands
	 * for it.
	 * @param container the object that was being read, or its class
	 */
	default Object stepOf(@Nullable Object container, @Nullable String name, int index) {
		if (container == null || name == null) {
			return (name != null) ? name : index;
		}
		Class<?> type = (container instanceof Class<?> given) ? given : container.getClass();
		return (Map.class.isAssignableFrom(type) || fieldNames().takesAsKey(type, name)) ? "*" : name;
	}

	/** The application's mapper bean. */
	Object mapper();

	/** Corrects misnamed fields for this mapper. */
	FieldNames fieldNames();

	/** Writes a payload as JSON in UTF-8. */
	byte[] write(Object payload) throws Exception;

}
