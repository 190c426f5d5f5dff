package io.queuestarter.internal.control.browse;

import org.jspecify.annotations.Nullable;

/**
 * Parameters of a search.
 *
 * @param filter selects dead letters
 * @param resolvedToo whether to include resolved dead letters
 * @param limit maximum number of matches
 * @param cursor cursor of the next page, or {@code null} for the first page
 */
public record LetterSearch(LetterFilter filter, boolean resolvedToo, int limit, @Nullable String cursor) {

}
