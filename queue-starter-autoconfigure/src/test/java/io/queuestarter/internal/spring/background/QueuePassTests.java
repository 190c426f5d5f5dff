package io.queuestarter.internal.spring.background;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mockito.Mockito;

import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

class QueuePassTests {

	private final ManualClock clock = new ManualClock();

	private final QueuePass pass = new QueuePass(this.clock);

	private final Queue busy = Mockito.mock();

	private final Queue idle = Mockito.mock();

	private final List<Queue> visits = new ArrayList<>();

	@ParameterizedTest
	@CsvSource({ "1, 20", "2, 10" })
	void unchangedQueueTakesPartEveryFourthAndTenthSecond(int interval, int visitsOfBusy) {
		run(1);
		this.pass.every(interval, "count", this.visits::addAll);

		run(20);

		assertThat(this.visits).filteredOn(this.busy::equals).hasSize(visitsOfBusy);
		assertThat(this.visits).filteredOn(this.idle::equals).hasSize(6);
	}

	@Test
	void failingStepStopsNoOther() {
		this.pass.every(1, "broken", (queues) -> {
			throw new IllegalStateException("Broken");
		});
		this.pass.every(1, "count", this.visits::addAll);

		run(3);

		assertThat(this.visits).filteredOn(this.busy::equals).hasSize(3);
	}

	private void run(int passes) {
		for (int count = 0; count < passes; count++) {
			this.clock.advance(this.pass.run(List.of(this.busy, this.idle), this.busy::equals));
		}
	}

}
