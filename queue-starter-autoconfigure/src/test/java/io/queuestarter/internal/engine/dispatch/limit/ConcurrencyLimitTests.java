package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.dispatch.Dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How many tasks run at a time while a service refuses some.
 */
class ConcurrencyLimitTests {

	private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

	private final Dispatcher<String> dispatcher = new Dispatcher<>(10, 0, (worker) -> {
	}, (task, slot) -> true, () -> {
	});

	private final ConcurrencyLimit concurrencyLimit = new ConcurrencyLimit(this.dispatcher, false, 0);

	@Test
	void refusalsOfOneSecondCountOnce() {
		this.concurrencyLimit.refused(false, SECOND);
		int lowered = this.dispatcher.limit();
		this.concurrencyLimit.refused(false, SECOND + 1);
		assertThat(lowered).isEqualTo(7);
		assertThat(this.dispatcher.limit()).isEqualTo(lowered);
	}

	@Test
	void lastingRefusalsLeaveOneTask() {
		for (int second = 1; second < 10; second++) {
			this.concurrencyLimit.refused(false, second * SECOND);
		}
		assertThat(this.dispatcher.limit()).isOne();
	}

	@Test
	void successesRaiseItAgainOneByOne() {
		this.concurrencyLimit.refused(false, SECOND);
		int successes = 0;
		while (this.dispatcher.limit() < 10 && successes < 100) {
			this.concurrencyLimit.succeeded(0, SECOND);
			successes++;
		}
		assertThat(successes).isEqualTo(7 + 8 + 9);
		this.concurrencyLimit.succeeded(0, SECOND);
		assertThat(this.dispatcher.limit()).isEqualTo(10);
	}

	@Test
	void onlyTheSearchRaisesAnAdaptiveLimit() {
		ConcurrencyLimit adaptive = new ConcurrencyLimit(this.dispatcher, true, 0);
		adaptive.refused(false, SECOND);
		for (int i = 0; i < 100; i++) {
			adaptive.succeeded(0, SECOND);
		}
		assertThat(this.dispatcher.limit()).isEqualTo(7);
		assertThat(adaptive.byTarget().reason()).isEqualTo(LimitReason.REFUSALS);
	}

}
