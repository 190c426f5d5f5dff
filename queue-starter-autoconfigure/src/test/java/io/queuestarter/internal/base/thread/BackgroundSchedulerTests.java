package io.queuestarter.internal.base.thread;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Recurring tasks that block, fail or are woken.
 */
class BackgroundSchedulerTests {

	private static final Duration HOUR = Duration.ofHours(1);

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final BackgroundScheduler manual = new BackgroundScheduler(this.timer, (name) -> this.timer);

	private final AtomicInteger runs = new AtomicInteger();

	@ParameterizedTest
	@ValueSource(strings = { "doctor", "commands" })
	void blockedTaskDelaysNoOtherAndEndsWithTheScheduler(String other) {
		AtomicBoolean isInterrupted = new AtomicBoolean();
		try (BackgroundScheduler scheduler = new BackgroundScheduler(this.timer, QueueThreads.SHARED)) {
			scheduler.every("doctor", HOUR, () -> {
				TimeSource.SYSTEM.sleep(HOUR);
				isInterrupted.set(Thread.currentThread().isInterrupted());
			});
			scheduler.every(other, HOUR, this.runs::incrementAndGet);

			QueueApp.eventually().until(() -> runsAfter(HOUR) >= 3);
		}

		assertThat(isInterrupted).isTrue();
	}

	@Test
	void taskThatIsWokenBeforeItIsAddedRunsThen() {
		RecurringTask task = new RecurringTask(() -> HOUR.multipliedBy(this.runs.incrementAndGet()), () -> false);

		task.wake();
		this.manual.add("early", task);

		assertThat(List.of(runsAfter(Duration.ZERO), runsAfter(HOUR), runsAfter(HOUR), runsAfter(HOUR)))
			.containsExactly(1, 2, 2, 3);
	}

	@Test
	void failureIsLoggedAndTheTaskRepeatsUntilItIsOver() {
		try (LogLines lines = LogLines.of(RecurringTask.class.getName(), Level.WARN)) {
			this.manual.every("broken", HOUR, () -> {
				throw new LinkageError("Run " + this.runs.incrementAndGet());
			}, () -> this.runs.get() == 2);

			assertThat(List.of(runsAfter(HOUR), runsAfter(HOUR), runsAfter(HOUR))).containsExactly(1, 2, 2);
			assertThat(lines.texts(Level.WARN)).singleElement().asString().contains("'broken' failed");
		}
	}

	private int runsAfter(Duration time) {
		this.clock.advance(time);
		this.timer.runDue();
		return this.runs.get();
	}

}
