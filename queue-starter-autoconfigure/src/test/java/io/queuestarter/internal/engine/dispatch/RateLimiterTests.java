package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.dispatch.RateLimiter.Rate;

import static org.assertj.core.api.Assertions.assertThat;

class RateLimiterTests {

	private static final double ANY = Double.MAX_VALUE;

	private final Deque<Runnable> workers = new ArrayDeque<>();

	private int started;

	private long nowNanos;

	@Test
	void tasksStartAtTheRateAndUnusedTimeIsSavedBriefly() {
		RateLimiter<Integer> throttle = throttle(new Rate(100, ANY, ANY), 1000);

		assertThat(startedAfter(throttle, 1, 0)).as("at first").isZero();
		assertThat(startedAfter(throttle, 1, 100)).isEqualTo(10);
		assertThat(startedAfter(throttle, 1, 5)).as("half a task").isZero();
		assertThat(startedAfter(throttle, 1, 5)).isOne();
		assertThat(startedAfter(throttle, 0.5, 100)).as("half the rate").isEqualTo(5);
		assertThat(startedAfter(throttle, 1, 10_000)).as("after a long pause").isEqualTo(25);
	}

	@Test
	void slowRateStillLetsOneTaskStart() {
		RateLimiter<Integer> throttle = throttle(new Rate(1, ANY, ANY), 10);

		assertThat(startedAfter(throttle, 1, 500)).isZero();
		assertThat(startedAfter(throttle, 1, 500)).isOne();
	}

	@Test
	void largeTaskStartsAndIsPaidForLater() {
		RateLimiter<Integer> throttle = throttle(new Rate(ANY, 10, ANY), 10);

		assertThat(startedAfter(throttle, 1, 100)).as("one byte is enough for a task of 20").isOne();
		assertThat(startedAfter(throttle, 1, 1_900)).isZero();
		assertThat(startedAfter(throttle, 1, 100)).isOne();
	}

	@ParameterizedTest
	@ValueSource(doubles = { 0.3, 3, 4.5, 7 })
	void lowRateLosesNothingBetweenRefills(double rate) {
		RateLimiter<Integer> throttle = throttle(new Rate(rate, ANY, ANY), 1000);

		for (int refill = 0; refill < 1001; refill++) {
			startedAfter(throttle, 1, 100);
		}

		assertThat(this.started).isEqualTo((int) (rate * 100));
	}

	@Test
	void debtOfCostOutlivesAChangedRate() {
		RateLimiter<Integer> former = throttle(new Rate(100, ANY, 10), 1);
		assertThat(startedAfter(former, 1, 100)).isOne();

		RateLimiter<Integer> next = throttle(new Rate(50, ANY, 10), 1);
		next.takeDebtsOf(former);

		assertThat(startedAfter(next, 1, 1_700)).isZero();
		assertThat(startedAfter(next, 1, 200)).isOne();
	}

	private RateLimiter<Integer> throttle(Rate rate, int tasks) {
		Dispatcher<Integer> dispatcher = new Dispatcher<>(50, 0, this.workers::add, (task, slot) -> {
			this.started++;
			return true;
		}, () -> {
		});
		RateLimiter<Integer> throttle = new RateLimiter<>(rate, (task) -> task, (task) -> task, 0);
		dispatcher.limitRate(throttle);
		dispatcher.open(0).submit(Collections.nCopies(tasks, 20));
		return throttle;
	}

	private int startedAfter(RateLimiter<Integer> throttle, double share, int millis) {
		int before = this.started;
		this.nowNanos += millis * 1_000_000L;
		throttle.refill(share, this.nowNanos, this.nowNanos / 1_000_000);
		while (!this.workers.isEmpty()) {
			this.workers.remove().run();
		}
		return this.started - before;
	}

}
