package io.queuestarter.internal.actuate.guard;

import java.io.IOException;

/**
 * Writes the answers of the endpoints as the documented JSON, with a mapper that the
 * application cannot configure. The starter for Spring Boot 3 has a bean of this type for
 * Jackson 2.
 */
@FunctionalInterface
public interface AnswerWriter {

	/**
	 * Writes an answer.
	 * @param answer what an operation has returned
	 * @return the JSON in UTF-8
	 * @throws IOException if the mapper cannot write it
	 */
	byte[] write(Object answer) throws IOException;

}
