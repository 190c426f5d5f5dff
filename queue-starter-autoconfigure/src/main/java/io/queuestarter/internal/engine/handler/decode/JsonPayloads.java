package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Reads and writes payloads with the application's JSON mapper. Spring Boot 3 has Jackson
 * 2, Spring Boot 4 has Jackson 3.
 */
public interface JsonPayloads {

	/**
	 * Header with the class of a payload, as Spring Kafka writes it.
	 */
	String TYPE_HEADER = "__TypeId__";

	/**
	 * Reads a payload.
	 * @param json bytes in UTF-8
	 * @param type parameter type of a handler
	 * @return the payload, {@code null} for the JSON {@code null}
	 * @throws Exception if the JSON is malformed or does not match the type
	 */
	@Nullable Object read(byte[] json, Type type) throws Exception;

	/**
	 * Reads a payload, but refuses any number with a decimal point for a whole number.
	 * @param json the JSON
	 * @param type the type of the payload
	 * @return the payload, or {@code null} for JSON's {@code null}
	 * @throws Exception if the JSON is malformed or does not match the type
	 */
	default @Nullable Object readStrictly(byte[] json, Type type) throws Exception {
		return read(json, type);
	}

	/**
	 * The field at which valid JSON does not match its type.
	 * @param error a failure to read
	 * @return the names and indexes that lead to it; empty for the whole value, and
	 * {@code null} if the JSON is malformed
	 */
	default @Nullable List<Object> fieldOf(Exception error) {
		return null;
	}

	/**
	 * Writes a payload.
	 * @param payload the payload
	 * @return bytes in UTF-8
	 * @throws Exception if the payload cannot be written as JSON
	 */
	byte[] write(Object payload) throws Exception;

}
