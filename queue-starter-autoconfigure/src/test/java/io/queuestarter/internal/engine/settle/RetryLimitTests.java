package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which failures count towards {@code max-attempts} and {@code give-up-after}.
 */
class RetryLimitTests {

	private ManualLane lane = new ManualLane(250);

	@ParameterizedTest
	@CsvSource({ "PT59M59S, WAITING", "PT1H, COPYING" })
	void outageIsRetriedForAnHourFromTheFirstFailure(Duration failingFor, DeliveryState state) {
		this.lane.pass(Duration.ofHours(2));

		assertThat(failThreeTimes(this.lane.submit(), failingFor).state()).isEqualTo(state);
	}

	@ParameterizedTest
	@CsvSource({ "PT19M59S, WAITING", "PT20M, COPYING" })
	void timeBeforeAMoveCountsTowardsTheHour(Duration failingHere, DeliveryState state) {
		this.lane.pass(Duration.ofHours(2));

		assertThat(failThreeTimes(this.lane.submitCopy(0, 2, Duration.ofMinutes(40)), failingHere).state())
			.isEqualTo(state);
	}

	@Test
	void faultsBeforeAMoveCount() {
		this.lane.submitCopy(2, 0, Duration.ZERO).attempt().failed(new IllegalStateException());

		assertThat(this.lane.onlyCopy().failure().attempts()).isEqualTo(3);
	}

	@Test
	void mergedDeadLetterDoesNotWaitForTheEndOfAnOutage() {
		failThreeTimes(this.lane.startMerged().delivery(), Duration.ofSeconds(1));

		assertThat(this.lane.onlyCopy().failure().reason()).isEqualTo(DeadLetterReason.RETRIES_EXHAUSTED);
	}

	@Test
	void queuePausesInsteadOfGivingUpIfAnotherRecordFailsToo() {
		this.lane.start().failed(new IOException());

		assertThat(failThreeTimes(this.lane.submit(), Duration.ofHours(1)).waitsFor()).isEqualTo(WaitReason.OUTAGE);
		assertThat(this.lane.copies).isEmpty();
	}

	@Test
	void queueThatMustNotPauseGivesUp() {
		this.lane = new ManualLane(250, Option.NO_PAUSES);
		this.lane.start().failed(new IOException());

		assertThat(failThreeTimes(this.lane.submit(), Duration.ofHours(1)).state()).isEqualTo(DeliveryState.COPYING);
	}

	@Test
	void earlierDeadLetterIsNoEvidenceOfAnOutage() {
		failThreeTimes(this.lane.submit(), Duration.ofHours(1));
		failThreeTimes(this.lane.submit(), Duration.ofHours(1));

		assertThat(this.lane.copies).hasSize(2);
	}

	@Test
	void refusalsCountAsAnOutageAfterTenMinutes() {
		QueueBusyException busy = new QueueBusyException(Duration.ofMinutes(1), null);
		Attempt attempt = this.lane.start();
		for (int i = 0; i < 10; i++) {
			attempt = this.lane.failAndRetry(attempt, busy);
		}

		assertThat(attempt.attempt()).isOne();
		assertThat(this.lane.failAndRetry(attempt, busy).attempt()).isEqualTo(2);
		assertThat(attempt.delivery().failures().lastDecision()).isEqualTo("counted as an outage");
	}

	@ParameterizedTest
	@CsvSource({ "true, 1", "false, 0" })
	void pushRequestCountsAsARetryIfTheServiceGotIt(boolean hasArrived, int retries) {
		Attempt attempt = this.lane.start();
		attempt.beginRequest().sent(hasArrived);

		attempt.failed(new IOException());

		assertThat(attempt.delivery().failedAttempts().retries()).isEqualTo(retries);
	}

	@Test
	void timeoutOfAnUnsentRequestIsAnOutage() {
		this.lane.pass(Duration.ofHours(2));
		this.lane.submitCopy(0, 2, Duration.ofHours(1)).attempt().beginRequest().waitsFor("a connection");

		this.lane.timeOut();

		assertThat(this.lane.onlyCopy().failure().reason()).isEqualTo(DeadLetterReason.OUTAGE);
		assertThat(this.lane.onlyCopy().failure().error()).hasMessageEndingWith("still waiting for a connection");
	}

	private Delivery failThreeTimes(Delivery delivery, Duration firstToLast) {
		this.lane.failAndRetry(delivery.attempt(), new IOException()).failed(new IOException());
		this.lane.pass(firstToLast.minusMillis(100));
		ManualLane.running(delivery).failed(new IOException());
		return delivery;
	}

}
