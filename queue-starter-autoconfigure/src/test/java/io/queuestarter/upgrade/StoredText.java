package io.queuestarter.upgrade;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A sample of a stored format. A release records its text, and each later version must
 * read that text as the same value.
 *
 * @param <T> type of the value
 * @param name names its line in {@code texts.jsonl}
 * @param value what the text means
 * @param writer writes the text
 * @param reader reads a text
 */
public record StoredText<T>(String name, T value, Supplier<String> writer, Function<String, T> reader) {

	@Override
	public String toString() {
		return this.name;
	}

}
