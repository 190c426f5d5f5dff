package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * When slow records count as delaying quick ones. Two of four slots are taken by calls
 * that do not end, and that have run for a second when a test begins.
 */
class SlowRecordWatchTests {

	private final ManualLane lane = new ManualLane(4);

	private final SlowRecordWatch watch = this.lane.settler.slowRecords();

	private final List<Attempt> slow = this.lane.start(2);

	@BeforeEach
	void letCallsBecomeSlow() {
		this.lane.pass(Duration.ofSeconds(1));
	}

	@Test
	void findingBeginsAndEndsAfterFiveSeconds() {
		Instant start = this.lane.clock.now();
		processQuickRecords();
		submit(3);

		assertThat(sinceAfter(Duration.ofMillis(4600))).isNull();
		assertThat(sinceAfter(Duration.ofMillis(400))).isEqualTo(start);

		this.lane.dispatcher.pause(true);
		assertThat(sinceAfter(Duration.ofMillis(4800))).isEqualTo(start);
		assertThat(sinceAfter(Duration.ofMillis(200))).as("before the next check").isEqualTo(start);
		this.lane.dispatcher.pause(false);
		this.lane.pass(Duration.ofMillis(200));
		this.lane.dispatcher.pause(true);
		assertThat(sinceAfter(Duration.ofSeconds(5))).isNull();
	}

	@Test
	void nothingIsReportedIfNoRecordWaits() {
		processQuickRecords();
		submit(2);

		assertThat(sinceAfter(Duration.ofSeconds(5))).isNull();
	}

	@ParameterizedTest
	@CsvSource({ "200, true", "199, false" })
	void moreThanHalfOfTheSlotsMustBeSlow(long ageOfOthersMillis, boolean isReported) {
		processQuickRecords();
		this.lane.clock.advance(Duration.ofSeconds(5));
		submit(3);

		assertThat(sinceAfter(Duration.ofMillis(ageOfOthersMillis)) != null).isEqualTo(isReported);
	}

	@ParameterizedTest
	@CsvSource({ "4, 600, 16, 1000, true", "4, 601, 16, 1000, false", "3, 600, 17, 1000, false",
			"4, 600, 15, 1000, false", "19, 1000, 1, 20000, true", "20, 1000, 1, 20000, false" })
	void fifthOfTwentySuccessesMustBeTenTimesAsQuick(int quick, long quickMillis, int others, long otherMillis,
			boolean isReported) {
		for (int i = 0; i < quick + others; i++) {
			this.watch.succeeded(Duration.ofMillis((i < quick) ? quickMillis : otherMillis).toNanos());
		}
		submit(3);

		assertThat(sinceAfter(Duration.ofSeconds(5)) != null).isEqualTo(isReported);
	}

	@Test
	void successesAreForgottenAfterFiveSecondsWithoutASlowRecord() {
		processQuickRecords();
		this.slow.forEach(Attempt::ack);
		this.lane.pass(Duration.ofSeconds(5));
		submit(5);

		assertThat(sinceAfter(Duration.ofSeconds(5))).isNull();
	}

	private void processQuickRecords() {
		for (int i = 0; i < 20; i++) {
			this.lane.start().ack();
		}
	}

	private void submit(int count) {
		for (int i = 0; i < count; i++) {
			this.lane.submit();
		}
	}

	private @Nullable Instant sinceAfter(Duration time) {
		this.lane.pass(time);
		return this.watch.since();
	}

}
