package io.queuestarter.internal.control.browse;

/**
 * Converts a dead letter into a search result.
 *
 * @param <T> type of the result
 */
@FunctionalInterface
public interface LetterView<T> {

	/**
	 * Converts a dead letter.
	 * @param letter the dead letter; do not keep it, because it may be large
	 * @param resolved whether it is resolved
	 * @return the result
	 */
	T of(DeadLetter letter, boolean resolved);

}
