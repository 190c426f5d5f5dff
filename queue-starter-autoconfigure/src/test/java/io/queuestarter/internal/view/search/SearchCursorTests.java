package io.queuestarter.internal.view.search;

import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of {@link SearchCursor}.
 */
class SearchCursorTests {

	@Test
	void manyTimeoutsLeaveRoomForACrashAndForCopies() {
		Query scheduled = new Query(LetterFilter.NONE, null, true, false);
		SearchCursor cursor = new SearchCursor(scheduled, 1);
		IntStream.range(0, 1_000).forEach((offset) -> cursor.addDangerous("trips-0@" + offset, false));
		cursor.addDangerous("trips-1@7", true);

		SearchCursor read = SearchCursor.of(cursor.text(), scheduled);

		assertThat(read.dangerous).hasSize(101).contains("trips-1@7".hashCode());
		assertThat(read.copies).isEmpty();
	}

	@Test
	void damagedCursorNeverSkipsOtherRecords() {
		Query query = new Query(LetterFilter.NONE, null, true, false);
		Fuzz.check("search cursors", (fuzz) -> {
			SearchCursor cursor = new SearchCursor(query, 100);
			cursor.positions.putAll(fuzz.offsets());
			cursor.copies.add(fuzz.random().nextInt());
			String text = cursor.text();

			assertThat(SearchCursor.of(text, query).positions).isEqualTo(cursor.positions);
			Fuzz.unless(InvalidParameterException.class, () -> SearchCursor.of(fuzz.damage(text), query))
				.ifPresent((read) -> assertThat(read.text()).isEqualTo(text));
		});
	}

}
