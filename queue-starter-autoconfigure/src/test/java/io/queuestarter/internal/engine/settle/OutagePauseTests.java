package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which failures pause a lane, and what happens to its records in the pause.
 */
class OutagePauseTests {

	private static final IOException DOWN = new IOException();

	private ManualLane lane = new ManualLane(250);

	@Test
	void fiftyOutagesInARowPause() {
		assertPausesAt(50, DOWN);
	}

	@Test
	void twoHundredOtherFailuresInARowPause() {
		assertPausesAt(200, new IllegalStateException());
	}

	@Test
	void successStartsTheCountAgain() {
		this.lane.start(49).forEach((attempt) -> attempt.failed(DOWN));
		this.lane.start().ack();

		assertPausesAt(50, DOWN);
	}

	@Test
	void retriesCopiesAndMergedDeadLettersDoNotCount() {
		this.lane.failAndRetry(this.lane.start(), DOWN).failed(DOWN);
		this.lane.submitCopy(0, 1, Duration.ZERO).attempt().failed(DOWN);
		this.lane.startMerged().failed(DOWN);

		assertPausesAt(49, DOWN);
	}

	@Test
	void rejectedDelayedAndUnreadableRecordsDoNotCount() {
		this.lane.start().handled();
		this.lane.start().reject("declined");
		this.lane.start().retryAfter(Duration.ofSeconds(1));
		this.lane.start().failed(ManualLane.unreadable());

		assertPausesAt(200, new IllegalStateException());
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void fiftyTimeoutsPauseUnlessAnotherTenantSucceeds(boolean succeeds) {
		this.lane = new ManualLane(250, Option.TENANTS);
		this.lane.start(50, "tenant", "acme");
		this.lane.pass(Duration.ofSeconds(20));
		Attempt other = this.lane.start("tenant", "other");
		if (succeeds) {
			other.ack();
		}

		this.lane.pass(Duration.ofSeconds(10));

		assertThat(this.lane.circuit().isPaused()).isEqualTo(!succeeds);
	}

	@Test
	void lastAttemptThatFailsInAPauseIsRepeatedAfterIt() {
		Delivery delivery = this.lane.submitCopy(2, 0, Duration.ZERO);
		this.lane.circuit().pauseOfAll().pause(DOWN);

		delivery.attempt().failed(new IllegalStateException());

		assertThat(delivery.waitsFor()).isEqualTo(WaitReason.OUTAGE);
		assertThat(delivery.waits().waitsUntil()).isEqualTo(Delivery.NOT_KNOWN);
		endPause();
		assertThat(ManualLane.running(delivery).attempt()).isEqualTo(4);
	}

	@Test
	void attemptThatBeganBeforeTheEndOfAPauseIsNotCounted() {
		Delivery delivery = this.lane.submitCopy(2, 0, Duration.ZERO);
		this.lane.circuit().pauseOfAll().pause(DOWN);
		endPause();

		this.lane.failAndRetry(delivery.attempt(), new IllegalStateException()).failed(new IllegalStateException());

		assertThat(this.lane.onlyCopy().failure().attempts()).isEqualTo(4);
	}

	@Test
	void delayOfTheHandlerOutlastsAPause() {
		Attempt attempt = this.lane.start();
		this.lane.circuit().pauseOfAll().pause(DOWN);

		attempt.retryAfter(Duration.ofMinutes(1));
		endPause();

		assertThat(attempt.delivery().waitsFor()).isEqualTo(WaitReason.RETRY_AFTER);
	}

	@ParameterizedTest
	@CsvSource({ "filtered, IN_FLIGHT", "unreadable, IN_FLIGHT", "rejected, QUEUED" })
	void trialThatCallsNoServiceIsFollowedByAnotherAtOnce(String result, DeliveryState ofOther) {
		this.lane.start().handled();
		this.lane.circuit().pauseOfAll().pause(DOWN);
		Delivery other = this.lane.submit();
		Attempt trial = startTrial();

		switch (result) {
			case "filtered" -> trial.filtered();
			case "unreadable" -> trial.failed(ManualLane.unreadable());
			default -> trial.reject("declined");
		}

		assertThat(other.state()).isEqualTo(ofOther);
		assertThat(other.waitsFor()).isEqualTo((ofOther == DeliveryState.QUEUED) ? WaitReason.OUTAGE : null);
		assertThat(this.lane.circuit().isPaused()).isTrue();
	}

	private void assertPausesAt(int count, Exception error) {
		this.lane.start(count - 1).forEach((attempt) -> attempt.failed(error));
		assertThat(this.lane.circuit().isPaused()).isFalse();
		this.lane.start().failed(error);
		assertThat(this.lane.circuit().isPaused()).isTrue();
	}

	private Attempt startTrial() {
		Delivery newest = this.lane.submit();
		this.lane.pass(Duration.ofSeconds(1));
		return ManualLane.running(newest);
	}

	private void endPause() {
		startTrial().ack();
		this.lane.pass(Duration.ZERO);
	}

}
