package io.queuestarter.internal.control.browse;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * One page of search results.
 *
 * @param records the matches
 * @param scanned number of records read
 * @param complete whether nothing is left to search
 * @param nextCursor cursor of the next page, or {@code null} if complete
 * @param stoppedBy why the search ended
 */
public record LetterPage<T>(List<T> records, long scanned, boolean complete, @Nullable String nextCursor,
		StoppedBy stoppedBy) {

}
