package io.queuestarter.internal.engine.queue.runtime;

import java.time.Duration;
import java.util.function.BooleanSupplier;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;

import static org.assertj.core.api.Assertions.assertThat;

class LaneTimerTests {

	private static final long PERIOD = Duration.ofMillis(100).toNanos();

	private final ManualClock clock = new ManualClock();

	private final ManualTimer scheduler = new ManualTimer(this.clock);

	private int checks;

	private BooleanSupplier hasRecords = () -> false;

	private final LaneTimer timer = new LaneTimer(new WorkerThreads(Runnable::run, this.scheduler, () -> {
	}), this.clock::nanoTime, () -> {
		this.checks++;
		return this.hasRecords.getAsBoolean();
	});

	@BeforeEach
	void becomeEmpty() {
		this.timer.start(PERIOD);
		assertThat(checksIn(60)).as("before the first record").isZero();
		this.timer.markBusy();
		assertThat(checksIn(11)).isEqualTo(101);
	}

	@Test
	void emptyLaneIsCheckedEveryTenSeconds() {
		assertThat(checksIn(60)).isEqualTo(6);
	}

	@Test
	void recordRestoresThePeriodForAsLongAsItStays() {
		this.hasRecords = () -> true;
		this.timer.markBusy();

		assertThat(checksIn(60)).isEqualTo(600);
	}

	@Test
	void recordThatNobodyAnnouncesIsFound() {
		this.hasRecords = () -> true;
		checksIn(10);

		assertThat(checksIn(1)).isEqualTo(10);
	}

	@Test
	void recordThatArrivesDuringACheckIsNotMissed() {
		this.hasRecords = () -> {
			this.timer.markBusy();
			return false;
		};
		checksIn(10);

		assertThat(checksIn(1)).isEqualTo(10);
	}

	@Test
	void stoppedTimerStaysStopped() {
		this.timer.stop();
		this.timer.markBusy();
		this.timer.restart(PERIOD);

		assertThat(checksIn(60)).isZero();
	}

	private int checksIn(int seconds) {
		this.checks = 0;
		for (int step = 0; step < 10 * seconds; step++) {
			this.clock.advance(Duration.ofNanos(PERIOD));
			this.scheduler.runDue();
		}
		return this.checks;
	}

}
