package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An error that stops the queue leaves its record unsettled, and the next record of that
 * key does not overtake it.
 */
class FatalErrorTests {

	private final ManualLane lane = new ManualLane(250, Option.ORDERED);

	private final Error error = new OutOfMemoryError("test");

	private final List<Throwable> reported = new ArrayList<>();

	private final Attempt attempt = this.lane.start("key", "a");

	private final Delivery next = this.lane.submit("key", "a");

	@BeforeEach
	void stopOnFatalErrors() {
		this.lane.onFatalError = (fatal) -> {
			this.reported.add(fatal);
			this.lane.dispatcher.stop();
		};
	}

	@Test
	void handlerRunsOutOfMemory() {
		this.attempt.failed(this.error);

		assertStopped();
		assertThat(this.lane.observed(this.attempt)).isEqualTo(AttemptOutcome.CANCELLED);
	}

	@Test
	void errorHandlerStopsTheQueue() {
		this.lane.settler.listenerDecisions().stop(this.attempt, this.error);

		assertStopped();
		assertThat(this.lane.observed(this.attempt)).isEqualTo(AttemptOutcome.CANCELLED);
	}

	@Test
	void memoryRunsOutBeforeARetryStarts() {
		this.attempt.failed(new IOException());

		this.lane.settler.notStarted(this.attempt.delivery(), this.error);

		assertStopped();
	}

	@Test
	void decisionCannotBeCarriedOut() {
		new OutcomeApplier(this.lane.dispatcher, this.lane.outcomes, this.lane.onFatalError).applyResult(this.attempt,
				() -> {
					throw this.error;
				});

		assertStopped();
		assertThat(this.lane.observed(this.attempt)).isEqualTo(AttemptOutcome.CANCELLED);
	}

	private void assertStopped() {
		assertThat(this.reported).containsExactly(this.error);
		assertThat(this.attempt.delivery().state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(this.next.range().ledger().advance()).isZero();
		assertThat(this.next.isBegun()).isFalse();
		assertThat(this.lane.dispatcher.inFlight()).isZero();
	}

}
