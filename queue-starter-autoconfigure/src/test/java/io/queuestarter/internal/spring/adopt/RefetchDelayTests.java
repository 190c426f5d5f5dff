package io.queuestarter.internal.spring.adopt;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link RefetchDelay}.
 */
class RefetchDelayTests {

	@ParameterizedTest
	@CsvSource({ "3, 3, 500", "0, 3, 500", "3, 53, 10", "3, 501, 0" })
	void retryWaitsAsLongAsAFetchWould(long firstLag, long laterLag, long millis) {
		RefetchDelay delay = new RefetchDelay(500, 500);

		assertThat(delay.nextMillis(firstLag, 1_000)).isEqualTo(500);
		assertThat(delay.nextMillis(laterLag, 1_500)).isEqualTo(millis);
	}

}
