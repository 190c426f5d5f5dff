package io.queuestarter.internal.control.browse.search;

import io.queuestarter.internal.control.browse.scan.DeadLetter;

/**
 * Converts a dead letter into a search result. The caller of {@code DeadLetterBrowser}
 * supplies it, so that a page holds only what is shown, and not whole records.
 */
@FunctionalInterface
public interface LetterView<T> {

	/**
	 * Converts a dead letter. The result should not refer to the letter, which may be
	 * large.
	 */
	T of(DeadLetter letter, boolean resolved);

}
