package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A process stands still for a while or only stumbles, and workers or the timer are the
 * first to go on.
 */
class FreezeDetectorTests {

	private final ManualClock clock = new ManualClock();

	private final List<Long> paused = new ArrayList<>();

	private final FreezeDetector freezeDetector = new FreezeDetector(new TimeSource() {

		@Override
		public long nanoTime() {
			return FreezeDetectorTests.this.clock.nanoTime();
		}

		@Override
		public Instant now() {
			return FreezeDetectorTests.this.clock.now();
		}

		@Override
		public void sleep(Duration duration) {
			FreezeDetectorTests.this.paused.add(duration.toNanos());
		}

	});

	@Test
	void nothingIsHeldWhileTicksCome() {
		for (int tick = 0; tick < 10; tick++) {
			this.clock.advance(Duration.ofNanos(FreezeDetector.LIMIT_NANOS));
			assertThat(this.freezeDetector.holdNanos()).isNotPositive();
			this.freezeDetector.tick();
		}

		assertThat(this.freezeDetector.holdNanos()).isNotPositive();
	}

	@Test
	void workersHoldIfTheyAreFirstToGoOn() {
		this.clock.advance(Duration.ofNanos(FreezeDetector.LIMIT_NANOS + 1));

		assertThat(this.freezeDetector.holdNanos()).isEqualTo(FreezeDetector.HOLD_NANOS);
	}

	@Test
	void workersHoldForAWhileIfTheTimerIsFirstToGoOn() {
		this.clock.advance(Duration.ofNanos(FreezeDetector.LIMIT_NANOS + 1));
		this.freezeDetector.tick();

		assertThat(this.freezeDetector.holdNanos()).isEqualTo(FreezeDetector.HOLD_NANOS);
		this.clock.advance(Duration.ofNanos(FreezeDetector.HOLD_NANOS));
		this.freezeDetector.tick();
		assertThat(this.freezeDetector.holdNanos()).isZero();
	}

	@Test
	void workersHoldOnceIfTheTimerHangs() {
		this.clock.advance(Duration.ofNanos(FreezeDetector.LIMIT_NANOS + 1));

		this.freezeDetector.hold();
		this.freezeDetector.hold();

		assertThat(this.paused).containsExactly(FreezeDetector.HOLD_NANOS);
	}

}
