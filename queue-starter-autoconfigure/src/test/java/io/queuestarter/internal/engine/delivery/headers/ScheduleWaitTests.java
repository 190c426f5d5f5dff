package io.queuestarter.internal.engine.delivery.headers;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The way of a scheduled record through the partitions of its schedule topic.
 */
class ScheduleWaitTests {

	private static final long MAX_MILLIS = Duration.ofDays(30).toMillis();

	@Test
	void recordReachesMemoryShortlyBeforeItIsDue() {
		SplittableRandom random = new SplittableRandom(1);
		for (int i = 0; i < 10_000; i++) {
			// As many in the next minute as in the last week.
			long left = (long) Math.pow(MAX_MILLIS, random.nextDouble());
			int writes = 0;
			for (int partition = Schedule.partition(left); partition > 0; partition = Schedule.partition(left)) {
				// A busy consumer reads the record up to a second too late.
				left -= Schedule.waitTimeOf(partition).toMillis() + random.nextInt(1000);
				writes++;
				assertThat(left).isPositive();
			}
			assertThat(left).isLessThan(12_000);
			assertThat(writes).isLessThanOrEqualTo(85);
		}
	}

	@Test
	void waitsGrowToHalfADay() {
		assertThat(Schedule.waitTimeOf(0)).isZero();
		assertThat(Schedule.waitTimeOf(1)).isEqualTo(Duration.ofSeconds(10));
		assertThat(Schedule.waitTimeOf(Schedule.PARTITIONS - 1)).isBetween(Duration.ofHours(11), Duration.ofHours(12));
		assertThat(Schedule.waitTimeOf(Schedule.PARTITIONS + 1)).isEqualTo(Schedule.waitTimeOf(1));
	}

	@Test
	void widerTopicSpreadsRecordsAndKeepsTheirWait() {
		assertThat(IntStream.range(0, 4).map((source) -> Schedule.spread(2, source, 24))).containsExactly(2, 10, 18, 2);
		assertThat(IntStream.range(0, 4).map((source) -> Schedule.spread(7, source, 20))).containsExactly(7, 15, 7, 15);
	}

}
