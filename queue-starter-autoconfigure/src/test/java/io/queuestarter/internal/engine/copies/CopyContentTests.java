package io.queuestarter.internal.engine.copies;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What each kind of copy contains, as "Stored formats" in the guide describes it.
 */
class CopyContentTests {

	private static final Origin ORIGIN = new Origin("orders", 1, 0, CopyRig.TIMESTAMP);

	private final CopyRig rig = new CopyRig();

	@Test
	void deadLetterHasTheRecordItsOriginAndItsFailure() {
		Delivery delivery = this.rig.poll();
		ConsumerRecord<byte[], byte[]> record = delivery.record();

		this.rig.publish(delivery, new Failure(DeadLetterReason.RETRIES_EXHAUSTED, 3,
				new IllegalStateException("Declined", new IOException("Closed"))), CopyRig.DLQ);

		assertThat(this.rig.last().key()).isEqualTo(record.key());
		assertThat(this.rig.last().value()).isEqualTo(record.value());
		assertThat(Origin.ofCopy(this.rig.last())).isEqualTo(ORIGIN);
		assertThat(this.rig.lastHeaders()).containsEntry("tenant", "blue")
			.containsEntry("kafka_dlt-original-consumer-group", "group")
			.containsEntry("kafka_dlt-original-timestamp-type", "CreateTime")
			.containsEntry("kafka_dlt-exception-fqcn", "java.lang.IllegalStateException")
			.containsEntry("kafka_dlt-exception-cause-fqcn", "java.io.IOException")
			.containsEntry("kafka_dlt-exception-message", "Declined")
			.containsEntry("kafka_queue-listener", "billing")
			.containsEntry("kafka_queue-reason", "retries_exhausted")
			.containsEntry("kafka_queue-attempts", "3")
			.containsEntry("kafka_queue-format", "3")
			.doesNotContainKeys("kafka_queue-merges", "kafka_queue-dropped-bytes", "kafka_queue-notify",
					"kafka_queue-writer", "kafka_queue-t");
		assertThat(this.rig.lastHeaders().get("kafka_dlt-exception-stacktrace"))
			.contains("Caused by: java.io.IOException: Closed");
	}

	@Test
	void exceptionDetailsCanBeLeftOut() {
		this.rig.hasExceptionDetails = false;

		this.rig.deadLetter();

		assertThat(this.rig.lastHeaders()).containsKey(KafkaHeaders.DLT_EXCEPTION_FQCN)
			.doesNotContainKeys(KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.DLT_EXCEPTION_STACKTRACE);
	}

	@ParameterizedTest
	@CsvSource({ "1024, xxx", "1025, x..." })
	void messageIsCutToItsLimit(int length, String end) {
		this.rig.publish(this.rig.poll(), new Failure(DeadLetterReason.NACK, 1, new IOException("x".repeat(length))),
				CopyRig.DLQ);

		assertThat(this.rig.lastHeaders().get(KafkaHeaders.DLT_EXCEPTION_MESSAGE)).hasSize(1024).endsWith(end);
	}

	@Test
	void onlyDeadLettersNameTheGroupOfTheirListener() {
		this.rig.writer().setListenerGroup("alerts");
		assertThat(this.rig.writer().listenerGroup()).isEqualTo("alerts");

		this.rig.deadLetter();
		assertThat(this.rig.lastHeaders()).containsEntry("kafka_queue-notify", "alerts");

		this.rig.publish(this.rig.poll(), CopyRig.NACK, CopyRig.SIDE);
		assertThat(this.rig.lastHeaders()).doesNotContainKey("kafka_queue-notify");
	}

	@ParameterizedTest
	@CsvSource({ "DEAD_LETTER, other/orders/group", "FORWARD, other/orders/group", "SIDE, other//group" })
	void copyInATopicWithAnotherNameNamesItsWriter(Kind kind, String label) {
		this.rig.publish(this.rig.poll(), CopyRig.NACK, new Destination(kind, "other"));

		assertThat(this.rig.lastHeaders()).containsEntry("kafka_queue-writer", label);
	}

	@Test
	void recordThatHasNotFailedGetsOnlyItsOrigin() {
		this.rig.publish(this.rig.poll(), Failure.NONE, CopyRig.SIDE);

		assertThat(this.rig.last().partition()).isEqualTo(CopyRig.SIDE.partition());
		assertThat(Origin.ofCopy(this.rig.last())).isEqualTo(ORIGIN);
		assertThat(this.rig.lastHeaders()).containsOnlyKeys("tenant", KafkaHeaders.DLT_ORIGINAL_TOPIC,
				KafkaHeaders.DLT_ORIGINAL_PARTITION, KafkaHeaders.DLT_ORIGINAL_OFFSET,
				KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP);
	}

	@Test
	void copyIsReadableAlthoughTheProducerHasSetAFormat() {
		Delivery delivery = this.rig.poll();
		delivery.record().headers().add(CopyFormat.HEADER, CopyRig.bytes(99));

		this.rig.publish(delivery, Failure.NONE, CopyRig.SIDE);

		assertThat(CopyFormat.isReadable(this.rig.last())).isTrue();
	}

	@ParameterizedTest
	@CsvSource({ "0,", "4, 4" })
	void retryKeepsItsCountsAndDueTimeOnItsWayToTheSideTopic(int retries, @Nullable String stored) {
		Delivery waiting = scheduleRetry(retries);
		assertThat(this.rig.last().partition()).as("the second partition with a wait of 40 s").isEqualTo(8 + 2);

		this.rig.publish(waiting, Failure.NONE, CopyRig.SIDE);

		assertThat(RetryState.of(this.rig.last())).isEqualTo(new RetryState(2, 1, retries, 500, 0));
		assertThat(this.rig.lastHeaders().get(RetryState.RETRIES)).isEqualTo(stored);
		assertThat(Schedule.millisUntilDue(this.rig.last(), this.rig)).isEqualTo(60_000);
	}

	@Test
	void retryThatAnOperatorStartsIsDueEvenIfAClockIsBehind() {
		this.rig.publish(scheduleRetry(0), Failure.DUE_NOW, CopyRig.SIDE);

		assertThat(Schedule.millisUntilDue(this.rig.last(), this.rig)).isLessThan(-3_600_000);
		assertThat(this.rig.last().headers().headers(QueueSchedule.HEADER)).hasSize(1);
		assertThat(RetryState.of(this.rig.last())).isEqualTo(new RetryState(2, 1, 0, 500, 0));
	}

	@Test
	void deadLetterOfARetryKeepsTheFirstOriginButNotTheRetryState() {
		this.rig.publish(scheduleRetry(4), CopyRig.NACK, CopyRig.DLQ);

		assertThat(Origin.ofCopy(this.rig.last())).isEqualTo(ORIGIN);
		assertThat(this.rig.lastHeaders()).doesNotContainKeys(QueueSchedule.HEADER, RetryState.HEADER,
				RetryState.RETRIES);
	}

	@Test
	void mergedLetterCountsTheMergeAndLosesItsFailure() {
		this.rig.deadLetter();

		this.rig.publish(this.rig.pollLastCopy(TopicRole.merge("orders")), Failure.NONE, CopyRig.SIDE);

		assertThat(Origin.ofCopy(this.rig.last())).isEqualTo(ORIGIN);
		assertThat(this.rig.lastHeaders()).containsEntry("kafka_queue-merges", "1")
			.doesNotContainKeys("kafka_queue-attempts", "kafka_queue-reason");
	}

	@Test
	void topicIdAndTimestampTypeSurviveASideTopicWithTheTimeOfTheBroker() {
		ConsumerRecord<byte[], byte[]> record = Records.record(Records.partition(1), 5, 10);
		ConsumerRecord<byte[], byte[]> side = appended(
				DeadLetterHeaders.withoutFailure(new CopyDetails(record, false, Failure.NONE, 0, "first"), "group"));

		ConsumerRecord<byte[], byte[]> letter = appended(DeadLetterHeaders
			.of(new CopyDetails(side, true, CopyRig.NACK, 0, "side"), PendingCopy.Form.FULL, "billing", "group"));

		assertThat(Origin.ofCopy(letter)).isEqualTo(new Origin("orders", 1, 5, 0, "first"));
		assertThat(letter.headers().lastHeader(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE).value())
			.isEqualTo(CopyRig.bytes("CreateTime"));
		assertThat(DeadLetterHeaders.original(letter)).isEmpty();
	}

	@Test
	void forwardedRecordKeepsItsFirstOriginAndTimestamp() {
		this.rig.publish(this.rig.poll(), CopyRig.NACK, CopyRig.LANE);

		this.rig.publish(this.rig.pollLastCopy(TopicRole.source("orders-test")), CopyRig.NACK,
				new Destination(Kind.FORWARD, "other"));

		assertThat(Origin.of(this.rig.last(), false)).isEqualTo(ORIGIN);
		assertThat(this.rig.last().value()).hasSize(10);
		assertThat(this.rig.last().headers().headers(KafkaHeaders.ORIGINAL_TIMESTAMP))
			.extracting((header) -> ByteBuffer.wrap(header.value()).getLong())
			.containsExactly(CopyRig.TIMESTAMP);
		assertThat(this.rig.lastHeaders()).containsEntry("tenant", "blue").doesNotContainKey("kafka_queue-reason");
	}

	/** Writes a retry that is due in a minute, and reads it from the schedule topic. */
	private Delivery scheduleRetry(int retries) {
		RetryState retry = new RetryState(2, 1, retries, 500, this.rig.now().plusSeconds(60).toEpochMilli());
		this.rig.publish(this.rig.poll(), new Failure(DeadLetterReason.BLOCKING, 3, CopyRig.NACK.error(), retry, null),
				CopyRig.SCHEDULE);
		return this.rig.pollLastCopy(TopicRole.schedule("orders"));
	}

	private static ConsumerRecord<byte[], byte[]> appended(Headers headers) {
		return new ConsumerRecord<>("other", 0, 77, 9999, TimestampType.LOG_APPEND_TIME, -1, -1, null, null, headers,
				Optional.empty());
	}

}
