package io.queuestarter.internal.engine.copies;

import java.util.List;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.setting.TooLarge;
import io.queuestarter.internal.engine.copies.CopyRig.Write;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Copies that are too large or invalid for their topic. They delay no other copy, and
 * lose their value only if the settings allow it.
 */
class RefusedCopyTests {

	private final CopyRig rig = new CopyRig();

	@Test
	void letterThatIsTooLargeIsCompressedAndThenLosesMessageAndStackTrace() {
		Delivery delivery = this.rig.deadLetter();
		try (LogLines log = CopyRig.log()) {
			this.rig.refuseAsTooLarge();
			this.rig.acknowledge(3);

			assertThat(log.texts(Level.WARN)).singleElement()
				.asString()
				.contains("moved to 'orders-dlq' without exception message and stack trace after 1 attempt: nack");
		}
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.rig.writes).extracting(Write::compression)
			.containsExactly(Compression.CONFIGURED, Compression.ZSTD, Compression.GZIP, Compression.CONFIGURED);
		assertThat(this.rig.lastHeaders())
			.containsKeys(KafkaHeaders.DLT_EXCEPTION_FQCN, KafkaHeaders.DLT_ORIGINAL_OFFSET, DeadLetterHeaders.REASON)
			.doesNotContainKeys(KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
		assertThat(this.rig.last().value()).hasSize(10);
		assertThat(this.rig.writer().problem()).isNull();
	}

	@Test
	void compressionWhoseLibraryIsMissingIsSkipped() {
		this.rig.deadLetter();
		this.rig.throwOnNextSend(new KafkaException(new UnsatisfiedLinkError("zstd")));

		this.rig.failLast(new RecordTooLargeException());

		assertThat(this.rig.writes).extracting(Write::compression).endsWith(Compression.GZIP);
		assertThat(this.rig.writer().problem()).isNull();
	}

	@Test
	void letterThatStaysTooLargeWaitsAloneAndIsWrittenInFullLater() {
		Delivery large = this.rig.deadLetter();
		try (LogLines log = CopyRig.log()) {
			refuseFullAndBriefCopy();
			assertThat(log.texts(Level.ERROR)).singleElement()
				.asString()
				.contains("orders-1@0 is too large for 'orders-dlq'", "raise max.message.bytes of the topic");
		}
		Delivery small = this.rig.deadLetter();
		this.rig.acknowledge(6);
		this.rig.advanceSeconds(29);
		assertThat(small.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(large.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.writer().problem())
			.isEqualTo("1 record is too large for 'orders-dlq'; raise max.message.bytes of the topic");

		this.rig.advanceSeconds(1);
		this.rig.acknowledge(7);

		assertThat(large.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.rig.lastHeaders()).containsKey(KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
		assertThat(this.rig.writer().problem()).isNull();
	}

	@Test
	void problemNamesTheLimitOfTheProducer() {
		this.rig.onSend = (write) -> {
			throw new RecordTooLargeException("Larger than max.request.size");
		};

		this.rig.deadLetter();
		this.rig.deadLetter();

		assertThat(this.rig.writer().problem()).isEqualTo(
				"2 records are too large for 'orders-dlq'; raise max.request.size under spring.kafka.producer.properties");
	}

	@Test
	void stubTakesThePlaceOfALetterThatIsTooLarge() {
		this.rig.onTooLarge = TooLarge.STUB;
		Delivery delivery = this.rig.deadLetter();

		refuseFullAndBriefCopy();
		this.rig.acknowledge(6);

		assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.rig.last().value()).isNull();
		assertThat(this.rig.lastHeaders()).containsEntry(DeadLetterHeaders.DROPPED_BYTES, "10")
			.containsKeys(KafkaHeaders.DLT_ORIGINAL_TOPIC, KafkaHeaders.DLT_ORIGINAL_OFFSET, DeadLetterHeaders.REASON);
		assertThat(this.rig.writer().problem()).isNull();
	}

	@Test
	void letterOfWhichTheStubIsTooLargeIsHeld() {
		this.rig.onTooLarge = TooLarge.STUB;
		Delivery delivery = this.rig.deadLetter();

		refuseFullAndBriefCopy();
		this.rig.refuseAsTooLarge();

		assertThat(delivery.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.writer().problem()).startsWith("1 record is too large");
	}

	@Test
	void mergedLetterNeverBecomesAStub() {
		this.rig.onTooLarge = TooLarge.STUB;
		this.rig.deadLetter();
		Delivery merged = this.rig.publish(this.rig.pollLastCopy(TopicRole.merge("orders")), CopyRig.NACK, CopyRig.DLQ);

		refuseFullAndBriefCopy();

		assertThat(merged.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.last().value()).hasSize(10);
	}

	@Test
	void copyForASideTopicNeverBecomesAStub() {
		this.rig.onTooLarge = TooLarge.STUB;
		this.rig.fallback = null;
		Delivery delivery = this.rig.publish(this.rig.poll(), CopyRig.NACK, CopyRig.SIDE);

		refuseFullAndBriefCopy();

		assertThat(delivery.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.last().value()).hasSize(10);
	}

	@Test
	void recordTooLargeForAnotherLaneGoesToTheDeadLetterTopicWhole() {
		this.rig.onTooLarge = TooLarge.STUB;
		Delivery delivery = this.rig.publish(this.rig.poll(), CopyRig.NACK, CopyRig.LANE);

		refuseFullAndBriefCopy();
		this.rig.acknowledge(6);

		assertDeadLettered(delivery, DeadLetterReason.TOO_LARGE);
	}

	@Test
	void recordThatAnotherLaneRefusesBecomesADeadLetter() {
		Delivery delivery = this.rig.publish(this.rig.poll(), CopyRig.NACK, CopyRig.LANE);

		this.rig.failLast(new InvalidRecordException("no key"));
		this.rig.acknowledge(1);

		assertDeadLettered(delivery, DeadLetterReason.REFUSED);
	}

	@Test
	void refusedLetterWaitsLongerThanTheOthersOfItsBatch() {
		this.rig.deadLetter();
		Delivery valid = this.rig.deadLetter();
		try (LogLines log = CopyRig.log()) {
			this.rig.fail(0, new InvalidRecordException("no key"));
			this.rig.fail(1, new KafkaException(
					"Failed to append record because it was part of a batch which had one more more invalid records"));

			assertThat(log.texts(Level.WARN)).singleElement()
				.asString()
				.contains("orders-1@0 was refused by 'orders-dlq': no key");
		}
		assertThat(valid.state()).isEqualTo(DeliveryState.COPY_FAILED);
		assertThat(this.rig.writer().problem())
			.isEqualTo("1 record is refused by 'orders-dlq'; see the log for the cause");
		this.rig.advanceSeconds(1);
		this.rig.acknowledge(2);
		this.rig.advanceSeconds(28);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 1);
		this.rig.advanceSeconds(1);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 1, 0);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void lettersThatWereReleasedOrTakenBackAreForgotten(boolean isReleased) {
		Delivery large = this.rig.deadLetter();
		refuseFullAndBriefCopy();
		Delivery invalid = this.rig.deadLetter();
		this.rig.failLast(new InvalidRecordException("no key"));
		assertThat(this.rig.writer().problem()).hasLineCount(2);

		for (Delivery delivery : List.of(large, invalid)) {
			assertThat(isReleased ? delivery.releaseIfIdle() : delivery.claimWaiting(true)).isTrue();
		}

		assertThat(this.rig.writer().problem()).isNull();
		this.rig.advanceSeconds(30);
		assertThat(this.rig.writes).hasSize(7);
	}

	private void refuseFullAndBriefCopy() {
		this.rig.refuseAsTooLarge();
		this.rig.refuseAsTooLarge();
	}

	private void assertDeadLettered(Delivery delivery, DeadLetterReason reason) {
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(delivery.waits().waitedFor(WaitReason.DEAD_LETTER)).as("a merge would count it as failed again")
			.isTrue();
		assertThat(this.rig.last().topic()).isEqualTo("orders-dlq");
		assertThat(this.rig.last().value()).hasSize(10);
		assertThat(this.rig.writer().counts().published(reason)).isOne();
		assertThat(this.rig.writer().counts().copied(Kind.FORWARD)).isZero();
		assertThat(this.rig.writer().counts().waiting()).isZero();
		assertThat(this.rig.writer().counts().moving()).isZero();
		assertThat(this.rig.writer().problem()).isNull();
	}

}
