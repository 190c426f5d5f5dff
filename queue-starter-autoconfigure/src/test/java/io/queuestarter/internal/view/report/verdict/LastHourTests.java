package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.verdict.Forecast.Trend;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LastHour}.
 */
class LastHourTests {

	/** The last backlog is that of the reports, eight seconds after the last sample. */
	@ParameterizedTest(name = "{0}")
	@CsvSource(delimiter = '|', textBlock = """
			steady            | 900 800 700 620                    | SHRINKING     | 62
			one step          | 900 800 720                        | UNKNOWN       |
			resume            | 900 900 900 880 800                | UNKNOWN       |
			step after it     | 900 900 900 880 780 700            | UNKNOWN       |
			two steps after   | 900 900 900 880 780 680 600        | SHRINKING     | 60
			resume just now   | 900 900 900 840                    | UNKNOWN       |
			stop just now     | 900 800 700 700                    | UNKNOWN       |
			burst             | 5 5 5 1000 1000                    | UNKNOWN       |
			burst just now    | 5 5 5 1000                         | UNKNOWN       |
			burst in a fall   | 900 800 700 1600                   | UNKNOWN       |
			burst in two steps| 5 5 500 1000 900 820               | UNKNOWN       |
			after a burst     | 5 5 1000 900 800 720               | SHRINKING     | 72
			skip              | 30700 650 600 560                  | UNKNOWN       |
			after a skip      | 30700 700 650 600 560              | SHRINKING     | 112
			uneven steps      | 900 800 800 700 600 600 500 450    | SHRINKING     | 68
			noise             | 41 38 35 40                        | NOT_SHRINKING |
			rest stays        | 900 30 30 30 30                    | NOT_SHRINKING |
			growth            | 100 300 400 500                    | NOT_SHRINKING |
			gone              | 900 0                              | GONE          | 0
			""")
	void forecastNeedsASteadyPace(String name, String backlogs, Trend trend, Long seconds) {
		long[] all = Stream.of(backlogs.split(" ")).mapToLong(Long::parseLong).toArray();
		List<Sample> samples = IntStream.range(0, all.length - 1)
			.mapToObj((step) -> sample(10 * step, all[step], 1))
			.toList();

		LastHour hour = LastHour.of(samples, null, at(10 * all.length - 12, all[all.length - 1]));

		assertThat(hour.trend()).isEqualTo(trend);
		assertThat(hour.catchUp()).isEqualTo((seconds != null) ? Duration.ofSeconds(seconds) : null);
	}

	@Test
	void startsAreListedAlthoughTheirSamplesAreIncomplete() {
		Sample first = sample(10, 0, 0.5).withStart(new Application("1.2", Instant.EPOCH, null));

		assertThat(LastHour.of(List.of(sample(0, 0, 1), first, sample(20, 0, 1)), null, at(20, 0)).starts())
			.containsExactly(new Sample.Start(Instant.EPOCH, "1.2"));
	}

	@Test
	void deadInstanceIsAGapAndNoProgress() {
		LastHour hour = LastHour.of(
				List.of(sample(0, 2124, 1), sample(10, 2084, 1), sample(20, 1022, 0.5), sample(30, 2044, 1)), null,
				at(30, 2044));

		assertThat(hour.samples()).extracting(Sample::backlog).containsExactly(2124L, 2084L, 2044L);
		assertThat(hour.trend()).isEqualTo(Trend.UNKNOWN);
	}

	private static Forecast.Present at(int second, long backlog) {
		return new Forecast.Present(Instant.ofEpochSecond(second), Instant.EPOCH, true, backlog, 1, false);
	}

	private static Sample sample(int second, long backlog, double share) {
		return new Sample(Instant.ofEpochSecond(second), 10, 0, 0, backlog, 0, share, List.of());
	}

}
