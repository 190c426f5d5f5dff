package io.queuestarter.internal.engine.delivery.attempt;

import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Recognizes mistakes in how a handler is declared or configured. It affects only what is
 * logged and reported, never the outcome of a record.
 *
 * @param cures gets a failed attempt and the chain of its exceptions, and names cause and
 * cure without quoting the record
 */
public record Diagnosis(BiFunction<Attempt, List<Throwable>, Optional<String>> cures) {

	/** Recognizes nothing. */
	public static final Diagnosis NONE = new Diagnosis((attempt, errors) -> Optional.empty());

}
