package io.queuestarter.internal.actuate.answer;

import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.search.ContentSearch;
import io.queuestarter.internal.control.browse.search.LetterSearch;
import io.queuestarter.internal.view.search.RecordSearch;

/**
 * The state of a search after one step, which is one request. If a step could not decode
 * some records, and so could not compare them with the filter, a {@code *} is put before
 * its cursor. Later steps keep this mark, so that none of them calls the search complete.
 * Because scripts wait for that, an empty {@link LastPage} follows.
 *
 * @param nextCursor continues the search, or {@code null} at its end
 * @param gaps why records were not compared
 * @param hasUnreadable whether this step or an earlier one could not read a record
 */
public record SearchProgress(@Nullable String nextCursor, List<String> gaps, boolean hasUnreadable) {

	private static final String MARK = "*";

	/**
	 * Sums up a step of a search for dead letters.
	 * @param given the cursor of the request
	 * @param next the cursor at which the step has ended
	 */
	public static SearchProgress of(@Nullable String given, @Nullable String next, ContentSearch content) {
		LastPage last = LastPage.in(given);
		return (last != null) ? new SearchProgress(null, last.gaps(), true)
				: of(given, next, List.of(), content).withLastPage(LetterSearch.FINISHED, 0);
	}

	/** Sums up a step of a search for records. */
	public static SearchProgress of(@Nullable String given, RecordSearch.Step step, ContentSearch content) {
		return of(given, step.cursor(), step.gaps(), content).withLastPage("", step.scanned());
	}

	private static SearchProgress of(@Nullable String given, @Nullable String next, List<String> unsearched,
			ContentSearch content) {
		boolean wasMarked = given != null && given.startsWith(MARK);
		boolean isMarked = wasMarked || content.hasUnreadable();
		List<String> gaps = new ArrayList<>(unsearched);
		gaps.addAll(content.gaps());
		if (wasMarked && !content.hasUnreadable()) {
			gaps.add("An earlier step of this search could not compare some records.");
		}
		return new SearchProgress((next != null && isMarked) ? MARK + next : next, gaps, isMarked);
	}

	/**
	 * The search for dead letters also runs for its last page, so that cursor begins with
	 * one after which no letter follows.
	 */
	private SearchProgress withLastPage(String finishedCursor, long scanned) {
		return (this.nextCursor == null && this.hasUnreadable)
				? new SearchProgress(MARK + finishedCursor + new LastPage(scanned, this.gaps).text(), this.gaps, true)
				: this;
	}

	public boolean isComplete() {
		return this.nextCursor == null;
	}

	public static @Nullable String withoutMark(@Nullable String cursor) {
		return (cursor != null && cursor.startsWith(MARK)) ? cursor.substring(MARK.length()) : cursor;
	}

}
