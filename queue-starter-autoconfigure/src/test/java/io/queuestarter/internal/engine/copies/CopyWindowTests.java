package io.queuestarter.internal.engine.copies;

import java.util.stream.IntStream;

import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.Delivery;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Copies wait in order while 128 KiB are unanswered, and none is forgotten there.
 */
class CopyWindowTests {

	private static final int HALF = 70_000;

	private static final int FULL = 140_000;

	private final CopyRig rig = new CopyRig();

	@Test
	void storedCopyWidensTheWindow() {
		IntStream.range(0, 5).forEach((offset) -> this.rig.deadLetter(HALF));
		assertThat(this.rig.sentOffsets()).containsExactly(0, 1);

		this.rig.acknowledge(0);

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 2, 3);
	}

	@Test
	void refusedCopyOnlyFreesItsOwnBytes() {
		IntStream.range(0, 5).forEach((offset) -> this.rig.deadLetter(HALF));

		this.rig.fail(0, new InvalidRecordException("no key"));

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 2);
	}

	@Test
	void copyForWhichTheProducerThrowsFreesItsBytes() {
		this.rig.throwOnNextSend(new InvalidRecordException("no key"));

		this.rig.deadLetter(FULL);
		this.rig.deadLetter();

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1);
	}

	@Test
	void newCopyDoesNotOvertakeOneThatWaits() {
		this.rig.deadLetter(FULL);
		this.rig.deadLetter();

		this.rig.writer().publish(this.rig.poll(), CopyRig.NACK, CopyRig.DLQ);
		this.rig.acknowledge(0);

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 2);
	}

	@Test
	void copyWaitsUntilTheWriteBeforeItIsOverdue() {
		this.rig.deadLetter(FULL);
		this.rig.deadLetter();

		this.rig.advanceSeconds(14);
		assertThat(this.rig.sentOffsets()).containsExactly(0);
		this.rig.advanceSeconds(1);

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1);
	}

	@Test
	void waitingCopiesFollowTheFailedOneOnce() {
		this.rig.deadLetter(FULL);
		this.rig.deadLetter();

		this.rig.fail(0, new TimeoutException());
		this.rig.advanceSeconds(20);

		assertThat(this.rig.sentOffsets()).containsExactly(0, 0, 1);
	}

	@Test
	void drainReleasesWaitingCopiesIfTheTopicKeepsFailing() {
		this.rig.deadLetter(FULL);
		Delivery waiting = this.rig.deadLetter();
		this.rig.fail(0, new TimeoutException());
		this.rig.throwOnNextSend(new TimeoutException());

		this.rig.advanceSeconds(1);

		assertThat(waiting.releaseIfIdle()).isTrue();
	}

	@Test
	void windowIsIgnoredForAMinuteAfterAFailure() {
		this.rig.deadLetter();
		this.rig.fail(0, new TimeoutException());
		this.rig.advanceSeconds(1);
		this.rig.acknowledge(1);
		this.rig.advanceSeconds(58);

		this.rig.deadLetter(FULL);
		this.rig.deadLetter();
		this.rig.advanceSeconds(1);
		this.rig.deadLetter();

		assertThat(this.rig.sentOffsets()).containsExactly(0, 0, 1, 2);
	}

	@Test
	void copiesBehindOneWhoseFailureCannotBeLoggedAreNotForgotten() {
		this.rig.deadLetter(FULL);
		this.rig.deadLetter();
		this.rig.deadLetter();
		this.rig.refuseWithBrokenError(1);

		this.rig.acknowledge(0);

		assertThat(this.rig.sentOffsets()).endsWith(1, 2);
	}

}
