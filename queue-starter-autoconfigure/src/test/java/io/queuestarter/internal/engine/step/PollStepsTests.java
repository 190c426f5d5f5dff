package io.queuestarter.internal.engine.step;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/** How the steps between two polls run, limit the poll, and are closed. */
class PollStepsTests {

	private static final PollStep IDLE = (now) -> {
	};

	private final ManualClock clock = new ManualClock();

	private final List<String> events = new ArrayList<>();

	@Test
	void stepsRunInOrderAndSeeTheTimeThatEarlierOnesHaveWaited() {
		steps((now) -> this.events.add("first at " + now), (now) -> this.clock.advance(Duration.ofNanos(7)),
				(now) -> this.events.add("last at " + now))
			.run();

		assertThat(this.events).containsExactly("first at 0", "last at 7");
	}

	@Test
	void earliestDeadlineCounts() {
		PollSteps steps = steps(dueAt(30), IDLE, dueAt(10), dueAt(20));

		assertThat(steps.nanosUntilDue(4)).isEqualTo(6);
		assertThat(steps(IDLE).nanosUntilDue(4)).isEqualTo(PollStep.NO_DEADLINE);
	}

	@Test
	void deadlineCoversWorkThatALaterStepHasCreated() {
		AtomicLong due = new AtomicLong(PollStep.NO_DEADLINE);
		PollSteps steps = steps(PollStep.of(IDLE, (now) -> due.get()), (now) -> due.set(5));

		steps.run();

		assertThat(steps.nanosUntilDue(0)).isEqualTo(5);
	}

	@Test
	void stepThatThrowsOnCloseDoesNotKeepTheOthersOpen() {
		steps(closedBy(() -> this.events.add("before")), closedBy(() -> {
			throw new KafkaException("broken");
		}), closedBy(() -> this.events.add("after"))).close();

		assertThat(this.events).containsExactly("before", "after");
	}

	private PollSteps steps(PollStep... steps) {
		return new PollSteps("orders", this.clock, steps);
	}

	private static PollStep dueAt(long nanos) {
		return PollStep.of(IDLE, (now) -> nanos - now);
	}

	private static PollStep closedBy(Runnable close) {
		return new PollStep() {

			@Override
			public void run(long nowNanos) {
			}

			@Override
			public void close() {
				close.run();
			}

		};
	}

}
