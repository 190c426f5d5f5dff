package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the journal, the counters and the observation show of an attempt.
 */
class OutcomesTests {

	private final ManualLane lane = new ManualLane(250);

	private final Attempt attempt = this.lane.start();

	@ParameterizedTest
	@CsvSource({ "processed, SETTLED, ACKED, PROCESSED", "duplicate, SETTLED, ACKED, DUPLICATE",
			"failed, WAITING, RETRIED, ATTEMPTED", "rejected, COPYING, NACKED, ATTEMPTED",
			"released, RELEASED, CANCELLED, ATTEMPTED", "timed out, WAITING, TIMED_OUT, ATTEMPTED" })
	void eachResultIsReportedAndFreesTheSlot(String result, DeliveryState state, AttemptOutcome outcome,
			RecordEvent.Kind event) {
		this.attempt.delivery().filters().markPassedFilters();

		switch (result) {
			case "processed" -> this.attempt.ack();
			case "duplicate" -> this.attempt.duplicate();
			case "failed" -> this.attempt.failed(new IOException());
			case "rejected" -> this.attempt.reject("declined");
			case "released" -> this.attempt.delivery().release();
			default -> this.lane.timeOut();
		}

		assertThat(this.attempt.delivery().state()).isEqualTo(state);
		assertThat(this.lane.observed(this.attempt)).isEqualTo(outcome);
		assertThat(this.lane.takeJournal()).containsExactly(event);
		assertThat(this.lane.dispatcher.inFlight()).isZero();
	}

	@Test
	void filteredRecordIsSettled() {
		this.attempt.filtered();

		assertThat(this.attempt.delivery().state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(this.lane.observed(this.attempt)).isEqualTo(AttemptOutcome.ACKED);
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.FILTERED);
	}

	@Test
	void filteredRecordThatHasRunBeforeShowsBoth() {
		this.attempt.delivery().filters().markPassedFilters();
		this.attempt.filtered();
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.ATTEMPTED, RecordEvent.Kind.FILTERED);

		this.lane.submitCopy(1, 0, Duration.ZERO).attempt().filtered();
		assertThat(this.lane.takeJournal()).as("a copy that has failed before the filter")
			.containsExactly(RecordEvent.Kind.FILTERED);
	}

	@Test
	void recordThatAnAdoptedListenersFilterDropsHasNotRun() {
		this.attempt.delivery().filters().markPassedFilters();
		this.attempt.notes().filtered(true);

		this.attempt.ack();

		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.FILTERED);
	}

	@Test
	void acknowledgmentAfterTheCallIsAdded() {
		this.attempt.notes().unacknowledged();

		this.attempt.handled();
		this.lane.settler.listenerDecisions().acknowledgedLater(this.attempt);

		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.UNACKNOWLEDGED,
				RecordEvent.Kind.ACKNOWLEDGED);
	}

	@Test
	void resultAfterATimeoutSettlesNothing() {
		this.lane.timeOut();

		this.attempt.filtered();
		this.attempt.ack();

		assertThat(this.attempt.delivery().state()).isEqualTo(DeliveryState.WAITING);
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.LATE);
	}

	@Test
	void queueCountsTheOutcomesOfItsLanes() {
		ManualLane other = new ManualLane(1);
		Outcomes queue = new Outcomes(List.of(this.lane.outcomes, other.outcomes), new RecordJournal());

		this.attempt.ack();
		other.start().duplicate();

		assertThat(queue.acknowledgedCount()).isEqualTo(2);
		assertThat(queue.duplicateCount()).isOne();
		assertThat(this.lane.settler.handledCount()).isOne();
	}

}
