package io.queuestarter.internal.engine.settle;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.range.RetryCutOff;
import io.queuestarter.internal.engine.settle.ManualLane.Copy;
import io.queuestarter.internal.engine.settle.ManualLane.Option;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Records that are moved, skipped, retried or dead-lettered outside the normal course.
 */
class RecordInterventionsTests {

	private static final Destination LETTERS = new Destination(Destination.Kind.DEAD_LETTER, "orders-dlq");

	private static final Destination SIDE = new Destination(Destination.Kind.SIDE, "orders-side");

	private ManualLane lane = new ManualLane(250, Option.ORDERED);

	@ParameterizedTest
	@EnumSource(names = { "QUEUED", "IN_FLIGHT", "WAITING", "COPY_FAILED" })
	void skipSettlesTheRecordAndFreesItsKey(DeliveryState state) {
		Delivery delivery = recordIn(state);
		Delivery next = this.lane.submit("key", "a");

		assertThat(interventions().skip(delivery, "INC-7")).isTrue();
		this.lane.dispatcher.pause(false);

		assertThat(delivery.range().ledger().advance()).isOne();
		assertThat(next.state()).isEqualTo(DeliveryState.IN_FLIGHT);
	}

	@ParameterizedTest
	@EnumSource(names = { "QUEUED", "IN_FLIGHT", "WAITING", "COPY_FAILED" })
	void retryRunsTheRecordOnceAndBeforeTheNextOfItsKey(DeliveryState state) {
		Delivery delivery = recordIn(state);
		Delivery next = this.lane.submit("key", "a");
		int attempts = delivery.attempts();

		assertThat(interventions().retry(delivery, "INC-7")).isTrue();
		this.lane.dispatcher.pause(false);

		assertThat(ManualLane.running(delivery).attempt()).isEqualTo(attempts + 1);
		assertThat(next.isBegun()).isFalse();
		assertThat(this.lane.timer.delaysNanos()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "QUEUED", "IN_FLIGHT", "WAITING", "COPY_FAILED" })
	void deadLetteredRecordKeepsItsOffsetAndKeyUntilItIsWritten(DeliveryState state) {
		Delivery delivery = recordIn(state);
		Delivery next = this.lane.submit("key", "a");

		assertThat(interventions().deadLetter(delivery, LETTERS, "INC-7")).isTrue();
		this.lane.dispatcher.pause(false);

		assertThat(delivery.range().ledger().advance()).isZero();
		assertThat(next.isBegun()).isFalse();
		this.lane.onlyCopy().written();
		assertThat(next.state()).isEqualTo(DeliveryState.IN_FLIGHT);
	}

	@ParameterizedTest
	@EnumSource(names = { "COPYING", "SETTLED", "RELEASED" })
	void recordThatHasEndedOrIsBeingWrittenIsLeftAlone(DeliveryState state) {
		Delivery delivery = recordIn(state);

		assertThat(actions()).noneMatch((action) -> action.test(delivery));
		assertThat(interventions().endRetryDelay(delivery)).isFalse();
		assertThat(delivery.state()).isEqualTo(state);
		assertThat(this.lane.copies).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "WAITING", "IN_FLIGHT" })
	void actionFailsIfThePartitionIsRevokedJustAfterItHasClaimedTheRecord(DeliveryState state) {
		for (Predicate<Delivery> action : actions()) {
			Delivery delivery = recordIn(state);
			if (state == DeliveryState.WAITING) {
				delivery.onRelease(delivery::release);
			}
			else {
				delivery.attempt().trace().attachScope(new ManualLane.ObservingScope((outcome) -> delivery.release()));
			}
			this.lane.clock.advance(Duration.ofSeconds(15));

			assertThat(action.test(delivery)).isFalse();
			assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		}
		assertThat(this.lane.copies).isEmpty();
	}

	@Test
	void handlerWhoseResultCameFirstIsNotCancelled() {
		Attempt attempt = this.lane.start();
		attempt.reject("declined");

		interventions().skip(attempt.delivery(), "INC-7");

		assertThat(attempt.isCancelled()).isFalse();
	}

	@Test
	void recordWithoutALaneCannotBeRetried() {
		Delivery delivery = Records.range(this.lane.dispatcher)
			.admit(Records.record(Records.partition(0), 0, 10), RecordContext.UNREADABLE, 0);

		assertThat(interventions().retry(delivery, "INC-7")).isFalse();
	}

	@Test
	void resultOfACancelledAttemptIsIgnored() {
		Attempt attempt = this.lane.start();

		interventions().retry(attempt.delivery(), "INC-7");
		attempt.ack();

		assertThat(attempt.isCancelled()).isTrue();
		assertThat(this.lane.observed(attempt)).isEqualTo(AttemptOutcome.CANCELLED);
		assertThat(attempt.delivery().state()).isEqualTo(DeliveryState.IN_FLIGHT);
	}

	@Test
	void deadLetterNamesTheReasonAndTheLastError() {
		interventions().deadLetter(recordIn(DeliveryState.WAITING), LETTERS, "INC-7");

		Throwable error = this.lane.onlyCopy().failure().error();
		assertThat(error).hasMessageStartingWith("INC-7 after ").hasMessageContaining("IOException");
		assertThat(error.getStackTrace()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "OPERATOR", "CRASH" })
	void droppedContentIsFetchedBeforeItIsDeadLettered(DeadLetterReason reason) {
		Delivery delivery = recordIn(DeliveryState.QUEUED);
		ConsumerRecord<byte[], byte[]> content = delivery.record();
		delivery.polled().drop();

		if (reason == DeadLetterReason.CRASH) {
			interventions().deadLetterForCrash(delivery, LETTERS, "Has crashed");
		}
		else {
			assertThat(interventions().deadLetter(delivery, LETTERS, "INC-7")).isTrue();
		}

		assertThat(this.lane.copies).isEmpty();
		assertThat(delivery.range().refetchRequests()).containsExactly(delivery);
		delivery.polled().restore(content);
		assertThat(this.lane.onlyCopy().failure().reason()).isEqualTo(reason);
	}

	@Test
	void givingUpDeadLettersOnlyThePausedRecords() {
		this.lane.start("key", "running");
		this.lane.circuit().pauseOfAll().pause(new IOException());
		List<Delivery> paused = List.of(this.lane.submit("key", "a"), this.lane.submit("key", "b"));

		assertThat(interventions().deadLetterPaused(true)).isEqualTo(2);
		assertThat(this.lane.copies).isEmpty();
		assertThat(interventions().deadLetterPaused(false)).isEqualTo(2);
		assertThat(this.lane.copies).extracting(Copy::delivery).isEqualTo(paused);
	}

	@Test
	void givingUpWithoutADeadLetterTopicKeepsTheRecords() {
		this.lane = new ManualLane(250, Option.NO_DEAD_LETTERS);
		this.lane.circuit().pauseOfAll().pause(new IOException());
		Delivery delivery = this.lane.submit();

		assertThat(interventions().deadLetterPaused(false)).isZero();
		assertThat(interventions().endRetryDelay(delivery)).isFalse();
		assertThat(delivery.waitsFor()).isEqualTo(WaitReason.OUTAGE);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void endOfARetryDelayRunsTheRecordOnce(boolean isAskedFor) {
		Delivery delivery = this.lane.submit();
		delivery.attempt().failed(isAskedFor ? new QueueRetryException(Duration.ofMinutes(1)) : new IOException());

		assertThat(interventions().endRetryDelay(delivery)).isTrue();
		assertThat(interventions().endRetryDelay(delivery)).isFalse();

		assertThat(ManualLane.running(delivery).attempt()).isEqualTo(2);
		assertThat(this.lane.timer.delaysNanos()).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "40, 101", "100, 100", "500, 500" })
	void movedRecordKeepsItsFailuresAndItsDelay(long movedAfterMillis, long dueAfterMillis) {
		this.lane = new ManualLane(250);
		long failedAt = this.lane.clock.now().toEpochMilli();
		Delivery delivery = recordIn(DeliveryState.WAITING);
		this.lane.clock.advance(Duration.ofMillis(movedAfterMillis));

		interventions().moveAside(delivery, SIDE);

		assertThat(this.lane.onlyCopy().failure().retry())
			.isEqualTo(new RetryState(0, 1, 0, failedAt, failedAt + dueAfterMillis));
		assertThat(Duration.ofNanos(delivery.waits().waitsUntil() - this.lane.clock.nanoTime()))
			.as("until it runs here, if the move fails")
			.hasSeconds(5);
	}

	@Test
	void blockingRecordIsDeadLetteredWithoutARetryState() {
		assertThat(interventions().moveAside(recordIn(DeliveryState.WAITING), LETTERS)).isTrue();

		assertThat(this.lane.onlyCopy().failure()).extracting(Failure::reason, Failure::retry)
			.containsExactly(DeadLetterReason.BLOCKING, null);
	}

	@ParameterizedTest
	@CsvSource({ "true, true, true", "true, false, false", "false, true, false" })
	void retryDelayThatAnOperatorHasEndedDoesNotReturnWithAMove(boolean hasFailed, boolean isEnded, boolean isDue) {
		this.lane.dispatcher.pause(true);
		Delivery delivery = hasFailed ? this.lane.submitCopy(1, 0, Duration.ZERO) : this.lane.submit();
		delivery.range().ranges().endRetryDelays(isEnded ? new RetryCutOff(1, Long.MAX_VALUE) : RetryCutOff.NONE);

		interventions().moveAside(delivery, SIDE);

		assertThat(this.lane.onlyCopy().failure()).isSameAs(isDue ? Failure.DUE_NOW : Failure.NONE);
	}

	@ParameterizedTest
	@CsvSource({ "PT1S, PT5S", "PT1M, PT1M" })
	void writeToTheScheduleTopicIsTriedUntilTheRecordIsDueButForFiveSeconds(Duration dueIn, Duration triedFor) {
		Delivery delivery = recordIn(DeliveryState.QUEUED);

		interventions().moveAside(delivery,
				this.lane.routes.schedule(delivery, this.lane.clock.nanoTime() + dueIn.toNanos()));

		assertThat(this.lane.waitOf(delivery)).isEqualTo(triedFor);
	}

	private RecordInterventions interventions() {
		return this.lane.settler.interventions();
	}

	private List<Predicate<Delivery>> actions() {
		return List.of((delivery) -> interventions().skip(delivery, "INC-7"),
				(delivery) -> interventions().retry(delivery, "INC-7"),
				(delivery) -> interventions().deadLetter(delivery, LETTERS, "INC-7"),
				(delivery) -> interventions().moveAside(delivery, LETTERS),
				(delivery) -> interventions().moveAside(delivery, SIDE));
	}

	/** A record with the key "a". To keep it queued, the dispatcher is paused. */
	private Delivery recordIn(DeliveryState state) {
		this.lane.dispatcher.pause(state == DeliveryState.QUEUED);
		Delivery delivery = this.lane.submit("key", "a");
		switch (state) {
			case WAITING -> delivery.attempt().failed(new IOException());
			case COPYING, COPY_FAILED -> delivery.attempt().reject("declined");
			case SETTLED -> delivery.attempt().ack();
			case RELEASED -> delivery.release();
			default -> assertThat(delivery.state()).isEqualTo(state);
		}
		if (state == DeliveryState.COPY_FAILED) {
			delivery.move(DeliveryState.COPYING, state);
		}
		this.lane.copies.clear();
		return delivery;
	}

}
