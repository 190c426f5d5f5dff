package io.queuestarter.internal.control.browse.search;

import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Parameters of a search for dead letters.
 *
 * @param filter selects dead letters
 * @param resolvedToo whether to include resolved dead letters
 * @param limit maximum number of matches
 * @param cursor the cursor that the previous page has returned; for the first page,
 * {@code null} to search in offset order, or {@code newest} to get the newest letters
 * first
 */
public record LetterSearch(LetterFilter filter, boolean resolvedToo, int limit, @Nullable String cursor) {

	/** A cursor after which no letter follows. */
	public static final String FINISHED = BackwardCursor.write(Map.of());

}
