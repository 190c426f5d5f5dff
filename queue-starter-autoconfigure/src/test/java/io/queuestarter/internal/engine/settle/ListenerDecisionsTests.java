package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What an adopted listener or its error handler decides about the first of two records
 * with the same key.
 */
class ListenerDecisionsTests {

	private static final Exception ERROR = new IllegalStateException();

	private final ManualLane lane = new ManualLane(250, Option.ORDERED);

	private final ListenerDecisions decisions = this.lane.settler.listenerDecisions();

	private final Attempt first = this.lane.start("key", "a");

	private final Delivery delivery = this.first.delivery();

	private final Delivery next = this.lane.submit("key", "a");

	private final AtomicInteger endedWaits = new AtomicInteger();

	@Test
	void retriesHaveNoLimitAndKeepTheKey() {
		for (int i = 0; i < 5; i++) {
			this.decisions.retry(ManualLane.running(this.delivery), ERROR, Duration.ofSeconds(7));
			assertThat(this.lane.waitOf(this.delivery)).hasSeconds(7);
			this.lane.pass(Duration.ofSeconds(7));
		}

		assertRunsAttempt(6);
	}

	@Test
	void nackUsesUpNoAttempt() {
		this.decisions.nack(this.first, Duration.ofSeconds(7));
		this.lane.pass(Duration.ofSeconds(7));

		assertRunsAttempt(1);
		assertThat(this.delivery.hasFailed()).isTrue();
	}

	@Test
	void timeoutsAreRetriedWithoutEndIfTheErrorHandlerDecides() {
		this.decisions.decidesFailures(true);

		for (int i = 0; i < 5; i++) {
			this.lane.timeOut();
			this.lane.pass(Duration.ofSeconds(1));
		}

		assertRunsAttempt(6);
	}

	@Test
	void queueStillDecidesAboutRefusalsBatchesAndMergedDeadLetters() {
		this.decisions.decidesFailures(true);

		this.lane.settler.failedTogether(this.lane.failAndRetry(this.first, new RejectedExecutionException()), ERROR);
		this.lane.pass(Duration.ofSeconds(1));
		assertRunsAttempt(1);

		this.lane.startMerged().reject("declined");
		assertThat(this.lane.copies).hasSize(1);
	}

	@Test
	void failedCallOfABatchLeavesTheAttemptOpen() {
		this.decisions.failedCall(this.first, ERROR);
		this.decisions.failedInBatch(this.first);

		assertRunsAttempt(1);
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.BATCH_FAILED);
	}

	@Test
	void recoveredRecordIsSettledWithoutACopy() {
		this.decisions.recovered(this.first, ERROR);

		assertThat(watermark()).isOne();
		assertThat(this.next.isBegun()).isTrue();
		assertThat(this.lane.copies).isEmpty();
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.RECOVERED);
		assertThat(this.lane.outcomes.recoveredCount()).isOne();
		assertThat(this.lane.observed(this.first)).isEqualTo(AttemptOutcome.NACKED);
	}

	@Test
	void deadLetterReportsTheCallsOfTheListener() {
		this.decisions.deadLetter(this.first, new CompletionException(ERROR), DeadLetterReason.NOT_RETRYABLE, 10);

		assertThat(this.lane.onlyCopy().failure()).isEqualTo(new Failure(DeadLetterReason.NOT_RETRYABLE, 10, ERROR));
		assertThat(watermark()).isZero();
	}

	@Test
	void decisionsAfterATimeoutHaveNoEffect() {
		this.lane.timeOut();
		this.lane.pass(Duration.ofSeconds(1));

		this.decisions.recovered(this.first, ERROR);
		this.decisions.deadLetter(this.first, ERROR, DeadLetterReason.NACK, 1);
		this.decisions.retry(this.first, ERROR, Duration.ZERO);
		this.decisions.nack(this.first, Duration.ZERO);
		this.decisions.stop(this.first, ERROR);
		awaitResult(this.first);

		assertRunsAttempt(2);
		assertThat(this.endedWaits).hasValue(1);
	}

	@Test
	void awaitedResultFreesSlotAndKeyButSettlesOnlyWhenItComes() {
		awaitResult(this.first);

		assertThat(this.next.isBegun()).isTrue();
		assertThat(this.lane.dispatcher.inFlight()).isOne();
		assertThat(watermark()).isZero();

		this.decisions.succeededLater(this.first);

		assertThat(watermark()).isOne();
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.PROCESSED);
		assertThat(this.lane.observed(this.first)).isEqualTo(AttemptOutcome.ACKED);
		assertThat(this.endedWaits).hasValue(0);
	}

	@Test
	void failedResultQueuesTheRecordWithTheSameNumber() {
		awaitResult(this.first);
		this.next.attempt().ack();

		this.decisions.failedLater(this.first, ERROR);

		assertThat(ManualLane.running(this.delivery).attempt()).isOne();
		assertThat(this.lane.observed(this.first)).isEqualTo(AttemptOutcome.RETRIED);
	}

	@Test
	void resultOfAnEarlierAttemptDoesNotEndTheWaitOfALaterOne() {
		awaitResult(this.lane.failAndRetry(this.first, ERROR));

		this.decisions.succeededLater(this.first);
		this.decisions.failedLater(this.first, ERROR);

		assertThat(this.delivery.waits().awaitsResult()).isTrue();
	}

	@Test
	void resultAfterATimeoutDoesNotEndTheRetryDelay() {
		this.lane.timeOut();

		this.decisions.succeededLater(this.first);
		this.decisions.failedLater(this.first, ERROR);

		assertThat(this.delivery.waitsFor()).isEqualTo(WaitReason.RETRY);
	}

	@Test
	void releaseEndsTheWaitForAResult() {
		this.delivery.filters().markPassedFilters();
		awaitResult(this.first);
		assertThat(this.lane.takeJournal()).isEmpty();

		this.delivery.release();
		this.decisions.succeededLater(this.first);

		assertThat(watermark()).isZero();
		assertThat(this.endedWaits).hasValue(1);
		assertThat(this.lane.takeJournal()).containsExactly(RecordEvent.Kind.ATTEMPTED);
		assertThat(this.lane.observed(this.first)).isEqualTo(AttemptOutcome.CANCELLED);
	}

	private void awaitResult(Attempt attempt) {
		this.decisions.awaitResult(attempt, this.endedWaits::incrementAndGet);
	}

	private long watermark() {
		this.delivery.range().ledger().advance();
		return this.delivery.range().ledger().watermark();
	}

	private void assertRunsAttempt(int number) {
		assertThat(ManualLane.running(this.delivery).attempt()).isEqualTo(number);
		assertThat(this.next.isBegun()).isFalse();
		assertThat(this.lane.copies).isEmpty();
	}

}
