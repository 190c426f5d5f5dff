package io.queuestarter.internal.engine.copies;

import java.time.Duration;

import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * If the side topic fails, a record that only moves in order to wait runs from its source
 * partition. It runs neither early nor in addition to its copy.
 */
class RunInsteadOfCopyTests {

	private final CopyRig rig = new CopyRig();

	@Test
	void dueRecordsRunAtOnceWhenTheTopicFails() {
		Delivery first = this.rig.move(this.rig.poll(), 0);
		assertThat(this.rig.ranHere).isEmpty();

		this.rig.failLast(new TimeoutException());
		Delivery second = this.rig.move(this.rig.poll(), 0);

		assertThat(this.rig.ranHere).containsExactly(first, second);
		this.rig.advanceSeconds(60);
		assertThat(this.rig.ranHere).hasSize(2);
		assertThat(this.rig.sentOffsets()).containsExactly(0);
	}

	@Test
	void recordThatBecomesDueDuringTheDelayRunsAndOthersAreCopied() {
		this.rig.move(this.rig.poll(), 2);
		this.rig.failLast(new TimeoutException());
		Delivery due = this.rig.move(this.rig.poll(), 1);
		assertThat(this.rig.ranHere).isEmpty();
		this.rig.throwOnNextSend(new TimeoutException());

		this.rig.advanceSeconds(1);

		assertThat(this.rig.ranHere).containsExactly(due);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 0);
	}

	@Test
	void scheduledRecordFollowsTheTimeOfDayIfThatJumps() {
		Delivery due = moveScheduled(60);
		moveScheduled(61);
		this.rig.skew = Duration.ofSeconds(60);

		this.rig.fail(0, new TimeoutException());
		this.rig.fail(1, new TimeoutException());

		assertThat(this.rig.ranHere).containsExactly(due);
	}

	@Test
	void retryDelayCountsAlthoughTheScheduleHasPassed() {
		Delivery delivery = scheduled(-60);
		delivery.waits().noteWait(WaitReason.MOVE, this.rig.nanoTime() + 1);
		this.rig.publish(delivery, CopyRig.NACK, CopyRig.SIDE);

		this.rig.failLast(new TimeoutException());

		assertThat(delivery.state()).isEqualTo(DeliveryState.COPY_FAILED);
	}

	@Test
	void recordWithoutATimeToRunHereWaitsForTheTopic() {
		Delivery delivery = scheduled(-60);
		delivery.waits().noteWait(WaitReason.MOVE, Delivery.NOT_KNOWN);
		this.rig.publish(delivery, Failure.NONE, CopyRig.SIDE);

		this.rig.failLast(new TimeoutException());

		assertThat(delivery.state()).isEqualTo(DeliveryState.COPY_FAILED);
	}

	@Test
	void whileWritesAreOverdueOnlyRecordsThatWereNotSentRunHere() {
		Delivery sent = this.rig.move(this.rig.poll(), 0);
		this.rig.advanceSeconds(15);
		Delivery soon = this.rig.move(this.rig.poll(), 10);
		this.rig.move(this.rig.poll(), 600);

		this.rig.advanceSeconds(10);

		assertThat(this.rig.ranHere).containsExactly(soon);
		assertThat(sent.state()).isEqualTo(DeliveryState.COPYING);
		assertThat(this.rig.sentOffsets()).containsExactly(0);
		this.rig.acknowledge(0);
		this.rig.advanceSeconds(1);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 2);
	}

	private Delivery moveScheduled(int seconds) {
		return this.rig.move(scheduled(seconds), seconds);
	}

	private Delivery scheduled(int seconds) {
		Delivery delivery = this.rig.poll();
		delivery.record()
			.headers()
			.add(QueueSchedule.HEADER, CopyRig.bytes(this.rig.now().plusSeconds(seconds).toEpochMilli()));
		return delivery;
	}

}
