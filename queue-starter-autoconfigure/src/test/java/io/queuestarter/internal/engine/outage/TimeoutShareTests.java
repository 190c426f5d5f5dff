package io.queuestarter.internal.engine.outage;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Test;

import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What ends a partial outage, and what does not.
 */
class TimeoutShareTests {

	private static final long TIMEOUT = Duration.ofSeconds(30).toNanos();

	private final TimeoutShare share = new TimeoutShare(new ManualClock());

	@Test
	void longRunOfNewRecordsEndsItOnceTheyCanNoLongerTimeOut() {
		hang(0);

		start(100);

		assertThat(lastsAt(TIMEOUT)).isTrue();
		assertThat(lastsAt(2 * TIMEOUT)).as("while they may still time out").isTrue();
		assertThat(lastsAt(3 * TIMEOUT)).isFalse();
	}

	@Test
	void healthyRecordsOfTheSameBurstDoNotEndIt() {
		hang(100);

		assertThat(List.of(TIMEOUT, 3 * TIMEOUT)).allMatch(this::lastsAt);
	}

	@Test
	void fewHealthyRecordsBehindThoseThatHangDoNotEndIt() {
		hang(0);

		start(30);

		assertThat(List.of(TIMEOUT, 3 * TIMEOUT)).allMatch(this::lastsAt);
	}

	@Test
	void recordsThatWereMovedBeforeTheirTimeoutDoNotEndIt() {
		hang(0);

		start(100);
		this.share.restartRun(TIMEOUT);

		assertThat(List.of(TIMEOUT, 3 * TIMEOUT)).allMatch(this::lastsAt);
	}

	/** Ten records time out. Healthy ones have started right after them. */
	private void hang(int healthy) {
		start(10 + healthy);
		LongStream.rangeClosed(1, 10).forEach((number) -> this.share.timedOut(number, 1, TIMEOUT, TIMEOUT));
	}

	private void start(int records) {
		IntStream.range(0, records).forEach((number) -> this.share.started());
	}

	private boolean lastsAt(long nanos) {
		return this.share.highSince(nanos) != null;
	}

}
