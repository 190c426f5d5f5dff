package io.queuestarter.internal.view.report;

import java.time.Instant;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LastHour}.
 */
class LastHourTests {

	@Test
	void backlogShrinksAtThePaceSinceItsPeak() {
		assertThat(LastHour.of(List.of(sample(0, 0, 1), sample(10, 1000, 1), sample(20, 900, 1)), null).catchUp())
			.hasSeconds(90);
		assertThat(LastHour.of(List.of(sample(0, 900, 1), sample(10, 1000, 1)), null).catchUp()).isNull();
	}

	@Test
	void deadInstanceIsAGapAndNoProgress() {
		LastHour hour = LastHour.of(List.of(sample(0, 2124, 1), sample(10, 2084, 1), sample(20, 1022, 0.5)), null);

		assertThat(hour.samples()).extracting(Sample::backlog).containsExactly(2124L, 2084L);
		assertThat(hour.catchUp()).isNull();
	}

	private static Sample sample(int second, long backlog, double share) {
		return new Sample(Instant.ofEpochSecond(second), 0, 0, 0, backlog, 0, share);
	}

}
