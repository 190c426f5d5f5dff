package io.queuestarter.internal.control.browse;

/**
 * Converts a dead letter into a search result.
 *
 * @param <T> type of the result
 */
@FunctionalInterface
public interface LetterView<T> {

	/**
	 * Converts a dead letter. The result should not refer to the letter, which may be
	 * large.
	 */
	T of(DeadLetter letter, boolean resolved);

}
