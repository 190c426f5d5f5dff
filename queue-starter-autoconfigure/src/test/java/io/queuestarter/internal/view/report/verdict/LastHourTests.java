package io.queuestarter.internal.view.report.verdict;

import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.Sample;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LastHour}.
 */
class LastHourTests {

	@Test
	void backlogShrinksAtThePaceSinceItsPeak() {
		assertThat(
				LastHour.of(List.of(sample(0, 0, 1), sample(10, 1000, 1), sample(20, 900, 1)), null, false).catchUp())
			.hasSeconds(90);
		assertThat(LastHour.of(List.of(sample(0, 900, 1), sample(10, 1000, 1)), null, false).catchUp()).isNull();
	}

	@Test
	void backlogThatOnlyVariesHasNoEstimate() {
		List<Sample> noisy = IntStream.range(0, 3)
			.mapToObj((step) -> new Sample(Instant.ofEpochSecond(10L * step), 50, 0, 0, 41 - 3 * step, 0, 1, List.of()))
			.toList();
		List<Sample> falling = List.of(sample(0, 900, 1), sample(10, 30, 1));

		assertThat(LastHour.of(noisy, null, false).catchUp()).isNull();
		assertThat(LastHour.of(List.of(sample(0, 900, 1), sample(10, 30, 1), sample(20, 30, 1)), null, false).catchUp())
			.isNull();
		assertThat(LastHour.of(falling, null, false).catchUp()).isNotNull();
		assertThat(LastHour.of(falling, null, true).catchUp()).isNull();
	}

	@Test
	void earlierSkipOfManyRecordsIsNoPace() {
		assertThat(LastHour.of(List.of(sample(0, 30_700, 1), sample(10, 650, 1), sample(20, 600, 1)), null, false)
			.catchUp()).hasSeconds(120);
	}

	@Test
	void startsAreListedAlthoughTheirSamplesAreIncomplete() {
		Sample first = sample(10, 0, 0.5).withStart(new Application("1.2", Instant.EPOCH, null));

		assertThat(LastHour.of(List.of(sample(0, 0, 1), first, sample(20, 0, 1)), null, false).starts())
			.containsExactly(new Sample.Start(Instant.EPOCH, "1.2"));
	}

	@Test
	void deadInstanceIsAGapAndNoProgress() {
		LastHour hour = LastHour.of(List.of(sample(0, 2124, 1), sample(10, 2084, 1), sample(20, 1022, 0.5)), null,
				false);

		assertThat(hour.samples()).extracting(Sample::backlog).containsExactly(2124L, 2084L);
		assertThat(hour.catchUp()).isNull();
	}

	private static Sample sample(int second, long backlog, double share) {
		return new Sample(Instant.ofEpochSecond(second), 0, 0, 0, backlog, 0, share, List.of());
	}

}
