package io.queuestarter.internal.engine.copies;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A record is settled once, and only when the broker has acknowledged its copy. That also
 * holds for a producer that throws although it has accepted the record, and calls back as
 * well, as Kafka's does when it is refused its id between the two.
 */
class KafkaCopyWriterTests {

	private final CopyRig rig = new CopyRig();

	@Test
	void watermarkAndDrainWaitForTheAnswerOfTheBroker() {
		Delivery delivery = this.rig.deadLetter();
		assertThat(delivery.releaseIfIdle()).isFalse();
		assertThat(delivery.waitsFor()).isEqualTo(WaitReason.DEAD_LETTER);
		assertThat(this.rig.source.ledger().advance()).isZero();

		this.rig.acknowledge(0);
		this.rig.advanceSeconds(1);

		assertSettledOnce(delivery);
		assertThat(this.rig.sentOffsets()).containsExactly(0);
		assertThat(this.rig.hasScheduledTasks()).isFalse();
	}

	@Test
	void queueIsToldToReadOnlyItsSideAndScheduleTopics() {
		for (Destination destination : List.of(CopyRig.DLQ, CopyRig.SIDE, CopyRig.SCHEDULE, CopyRig.LANE)) {
			this.rig.publish(this.rig.poll(), CopyRig.NACK, destination);
		}

		IntStream.range(0, 4).forEach(this.rig::acknowledge);

		assertThat(this.rig.announcedTopics).containsExactly(CopyRig.SIDE.topic(), CopyRig.SCHEDULE.topic());
		assertThat(Kind.values()).filteredOn(Kind::isRead).containsExactly(Kind.SIDE, Kind.SCHEDULED);
	}

	@Test
	void answerAfterARevocationSettlesNothingButTheCopyIsRead() {
		Delivery delivery = this.rig.move(this.rig.poll(), 5);
		delivery.release();

		this.rig.acknowledge(0);

		assertThat(this.rig.source.ledger().advance()).isZero();
		assertThat(this.rig.writer().counts().copied(Kind.SIDE)).isZero();
		assertThat(this.rig.announcedTopics).containsExactly(CopyRig.SIDE.topic());
	}

	@Test
	void letterThatFailsTwiceIsSentOnceMore() {
		this.rig.throwOnNextSend(new KafkaException("refused"));
		Delivery delivery = this.rig.deadLetter();

		this.rig.fail(0, new KafkaException("aborted"));
		this.rig.advanceSeconds(1);
		this.rig.acknowledge(1);
		this.rig.advanceSeconds(60);

		assertSettledOnce(delivery);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 0);
		assertThat(this.rig.writer().counts().failures()).isOne();
	}

	@Test
	void exceptionAfterTheCallbackIsNoSecondFailure() {
		this.rig.onSend = (write) -> {
			write.callback().onCompletion(null, new TimeoutException());
			throw new KafkaException("refused");
		};
		this.rig.deadLetter();

		this.rig.advanceSeconds(1);

		assertThat(this.rig.sentOffsets()).containsExactly(0, 0);
		assertThat(this.rig.writer().counts().failures()).isEqualTo(2);
	}

	@Test
	void letterThatIsWrittenAfterAllIsCountedOnce() {
		this.rig.throwOnNextSend(new KafkaException("refused"));
		Delivery delivery = this.rig.deadLetter();
		this.rig.advanceSeconds(1);

		this.rig.acknowledge(0);
		this.rig.acknowledge(1);

		assertSettledOnce(delivery);
	}

	@Test
	void heldLetterIsSettledByALateAnswerAndNotWrittenAgain() {
		this.rig.throwOnNextSend(new KafkaException("refused"));
		Delivery delivery = this.rig.deadLetter();
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPY_FAILED);

		this.rig.acknowledge(0);

		assertSettledOnce(delivery);
		this.rig.deadLetter();
		this.rig.advanceSeconds(1);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 1);
	}

	@Test
	void writerHasItsOwnThreadAndReleasesRecordsOnceItIsClosed() throws Exception {
		CompletableFuture<String> thread = new CompletableFuture<>();
		this.rig.onSend = (write) -> thread.complete(Thread.currentThread().getName());
		Delivery sent = this.rig.poll();
		Delivery late = this.rig.poll();
		KafkaCopyWriter writer = new KafkaCopyWriter(this.rig.settings(), () -> this.rig, CopyTopics.NONE, this.rig,
				QueueThreads.SHARED, null);
		try (writer) {
			writer.publish(sent, CopyRig.NACK, CopyRig.DLQ);
			assertThat(thread.get(30, TimeUnit.SECONDS)).isEqualTo("queue-billing-dead-letters");
		}

		writer.publish(late, CopyRig.NACK, CopyRig.DLQ);
		this.rig.acknowledge(0);

		assertThat(sent.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(late.state()).isEqualTo(DeliveryState.RELEASED);
	}

	private void assertSettledOnce(Delivery delivery) {
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.rig.source.ledger().advance()).isOne();
		assertThat(this.rig.writer().counts().waiting()).isZero();
		assertThat(this.rig.writer().counts().published(DeadLetterReason.NACK)).isOne();
	}

}
