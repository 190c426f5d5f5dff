package io.queuestarter.internal.control.browse.search;

import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.scan.StoppedBy;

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
