package io.queuestarter.internal.engine.copies;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Letters whose topic fails. Each is written in the end, and while it only waits, a drain
 * may release its record.
 */
class DeadLetterWriteFailureTests {

	private final CopyRig rig = new CopyRig();

	@Test
	void failedLettersAndNewOnesAreWrittenInOrderAfterOneDelay() {
		Delivery first = this.rig.deadLetter();
		this.rig.deadLetter();
		this.rig.fail(0, new TimeoutException());
		this.rig.fail(1, new TimeoutException());
		this.rig.deadLetter();
		assertThat(first.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 1);

		this.rig.advanceSeconds(1);
		this.rig.deadLetter();

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 0, 1, 2, 3);
		assertThat(first.state()).isEqualTo(DeliveryState.COPYING);
		assertThat(this.rig.source.ledger().advance()).isZero();
		IntStream.range(2, 6).forEach(this.rig::acknowledge);
		assertThat(this.rig.source.ledger().advance()).isEqualTo(4);
	}

	@Test
	void delayDoublesUpToItsMaximumAndStartsAgainAfterASuccess() {
		this.rig.deadLetter();
		IntStream.of(1, 2, 4, 8, 16, 30, 30).forEach(this::failAndExpectNextWriteAfter);

		this.rig.acknowledge(7);
		this.rig.deadLetter();

		failAndExpectNextWriteAfter(1);
		assertThat(this.rig.settings().pauseAfter(64)).hasSeconds(30);
	}

	@Test
	void onlyOneLetterTriesAMissingTopicAfterEachDelay() {
		List<Long> seconds = new ArrayList<>();
		long start = this.rig.now().getEpochSecond();
		this.rig.topics = (source, topic, kind) -> {
			seconds.add(this.rig.now().getEpochSecond() - start);
			throw new QueueException("'orders-dlq' is away", null);
		};
		this.rig.deadLetter();
		this.rig.deadLetter();

		this.rig.advanceSeconds(15);

		assertThat(seconds).containsExactly(0L, 1L, 3L, 7L, 15L);
	}

	@Test
	void topicIsCheckedBeforeTheFirstWriteAndAfterAFailure() {
		this.rig.deadLetter();
		this.rig.deadLetter();
		assertThat(this.rig.checkedTopics).containsExactly("orders-dlq");

		failAndExpectNextWriteAfter(1);

		assertThat(this.rig.checkedTopics).containsExactly("orders-dlq", "orders-dlq");
	}

	@Test
	void topicIsFailingUntilAWriteSucceeds() {
		this.rig.deadLetter();
		this.rig.failLast(new KafkaException(new TimeoutException()));
		this.rig.advanceSeconds(1);
		assertThat(this.rig.writer().problem()).isEqualTo("TimeoutException for 'orders-dlq'");
		assertThat(this.rig.writer().isFailing("orders-dlq")).isTrue();
		assertThat(this.rig.writer().isFailing("other")).isFalse();

		this.rig.acknowledge(1);

		assertThat(this.rig.writer().problem()).isNull();
		assertThat(this.rig.writer().isFailing("orders-dlq")).isFalse();
	}

	@Test
	void errorOfTheProducerIsLoggedAndTheLetterWrittenLater() {
		this.rig.onSend = (write) -> {
			if (this.rig.writes.size() == 1) {
				throw CopyRig.brief(new NoClassDefFoundError("org/xerial/snappy/Snappy"));
			}
		};

		assertErrorIsLoggedAndLetterWritten();
	}

	@Test
	void errorOfTheTopicLookUpIsLoggedAndTheLetterWrittenLater() {
		this.rig.topics = (source, topic, kind) -> {
			if (this.rig.checkedTopics.size() == 1) {
				throw CopyRig.brief(new NoClassDefFoundError("org/example/Login"));
			}
		};

		assertErrorIsLoggedAndLetterWritten();
	}

	@Test
	void missingPermissionIsLoggedWithoutAStackTrace() {
		this.rig.move(this.rig.poll(), 5);
		this.rig.deadLetter();
		try (LogLines log = CopyRig.log()) {
			this.rig.failLast(new TopicAuthorizationException("Not authorized"));

			assertThat(log.texts(Level.ERROR)).singleElement()
				.asString()
				.endsWith("; 2 records wait in memory, next write in PT1S: Not authorized");
			assertThat(log.stacks(Level.ERROR)).isZero();
		}
	}

	@Test
	void lettersBehindOneWhoseFailureCannotBeLoggedAreNotForgotten() {
		this.rig.deadLetter();
		this.rig.failLast(new TimeoutException());
		this.rig.deadLetter();
		this.rig.deadLetter();
		this.rig.refuseWithBrokenError(0);

		this.rig.advanceSeconds(3);
		assertThat(this.rig.sentOffsets()).endsWith(0, 1, 2);
		this.rig.onSend = (write) -> {
		};
		this.rig.advanceSeconds(30);

		assertThat(this.rig.sentOffsets()).endsWith(0, 1, 2, 0);
	}

	@Test
	void topicThatIsAwayHoldsNoLettersForAnother() {
		this.rig.topics = (source, topic, kind) -> {
			if (topic.equals("orders-dlq")) {
				throw new QueueException("'orders-dlq' is away", null);
			}
		};
		Delivery away = this.rig.deadLetter();

		Delivery other = this.rig.publish(this.rig.poll(), CopyRig.NACK,
				new Destination(Kind.DEAD_LETTER, "orders-test-dlq"));
		this.rig.acknowledge(0);

		assertThat(other.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(away.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.writer().problem()).isEqualTo("'orders-dlq' is away");
	}

	@Test
	void heldLettersAreReleasedByADrainAndNotWritten() {
		Delivery first = this.rig.deadLetter();
		this.rig.failLast(new TimeoutException());
		Delivery second = this.rig.deadLetter();

		assertThat(first.releaseIfIdle()).isTrue();
		assertThat(second.releaseIfIdle()).isTrue();
		this.rig.advanceSeconds(1);

		assertThat(this.rig.sentOffsets()).containsExactly(0);
		assertThat(this.rig.source.outstanding()).isZero();
		assertThat(this.rig.source.ledger().advance()).isZero();
		assertThat(this.rig.writer().counts().waiting()).isZero();
		assertThat(this.rig.writer().problem()).isNull();
	}

	/*
	 * An operator had the record tried again while its letter was held, and it failed.
	 */
	@Test
	void recordThatIsDeadLetteredTwiceIsWrittenOnce() {
		Delivery delivery = this.rig.deadLetter();
		this.rig.failLast(new TimeoutException());
		delivery.claimWaiting(true);
		delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING);

		this.rig.publish(delivery, CopyRig.NACK, CopyRig.DLQ);
		this.rig.advanceSeconds(1);
		this.rig.acknowledge(1);

		assertThat(this.rig.sentOffsets()).containsExactly(0, 0);
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.rig.writer().counts().waiting()).isZero();
	}

	@Test
	void recordThatAnotherThreadIsTakingBackIsNotWritten() {
		Delivery delivery = this.rig.deadLetter();
		this.rig.failLast(new TimeoutException());

		// The first step of claimWaiting(), which withdraws the copy only afterwards.
		delivery.move(DeliveryState.COPY_FAILED, DeliveryState.DECIDING);
		this.rig.advanceSeconds(1);

		assertThat(this.rig.sentOffsets()).containsExactly(0);
	}

	@Test
	void failureThatTheNextWriteAvoidsIsNotReported() {
		this.rig.avoidsFailure = true;
		this.rig.deadLetter();

		failAndExpectNextWriteAfter(1);

		assertThat(this.rig.writer().problem()).isNull();
	}

	@Test
	void letterWhoseTimestampIsRefusedGetsTheTimeOfTheBrokers() {
		this.rig.skew = Duration.ofHours(2);
		this.rig.deadLetter();
		assertThat(this.rig.last().timestamp()).isEqualTo(this.rig.now().toEpochMilli());

		this.rig.failLast(new InvalidTimestampException("Out of range"));
		this.rig.advanceSeconds(1);

		assertThat(this.rig.last().timestamp()).isEqualTo(this.rig.brokerNow().toEpochMilli());
		assertThat(this.rig.writer().problem()).startsWith("'orders-dlq' refuses the timestamps of copies");
	}

	private void failAndExpectNextWriteAfter(int seconds) {
		int writes = this.rig.writes.size();
		this.rig.failLast(new TimeoutException());
		this.rig.advanceSeconds(seconds - 1);
		assertThat(this.rig.writes).hasSize(writes);
		this.rig.advanceSeconds(1);
		assertThat(this.rig.writes).hasSize(writes + 1);
	}

	private void assertErrorIsLoggedAndLetterWritten() {
		try (LogLines log = CopyRig.log()) {
			Delivery delivery = this.rig.deadLetter();
			assertThat(this.rig.writer().problem()).isEqualTo("NoClassDefFoundError for 'orders-dlq'");
			this.rig.advanceSeconds(1);
			this.rig.acknowledge(this.rig.writes.size() - 1);

			assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
			assertThat(this.rig.writer().counts().failures()).isOne();
			assertThat(log.texts(Level.ERROR)).containsExactly(
					"orders-1@0 could not be written to 'orders-dlq'; 1 records wait in memory, next write in PT1S");
			assertThat(log.stacks(Level.ERROR)).isOne();
		}
	}

}
