package io.queuestarter.internal.view.search;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.browse.InvalidParameterException;
import io.queuestarter.internal.control.browse.LetterFilter;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of {@link SearchCursor}.
 */
class SearchCursorTests {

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
