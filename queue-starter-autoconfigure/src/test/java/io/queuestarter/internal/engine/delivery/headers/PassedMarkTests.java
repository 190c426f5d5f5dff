package io.queuestarter.internal.engine.delivery.headers;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaHeaders;

import static org.assertj.core.api.Assertions.assertThat;

/** Which copies have passed the filter of the group "billing". */
class PassedMarkTests {

	private static final PassedMark SOURCE = new PassedMark("billing", TopicRole.source("trips"));

	private static final PassedMark LETTER = new PassedMark("billing", TopicRole.merge("trips"));

	private final ConsumerRecord<byte[], byte[]> original = record("trips", 42, 5, new RecordHeaders());

	@Test
	void markSurvivesFurtherCopiesAndCountsOnlyForItsQueue() {
		PassedMark side = new PassedMark("billing", TopicRole.side("trips"));
		ConsumerRecord<byte[], byte[]> moved = record("side", 0, 9, SOURCE.addTo(copy("billing"), this.original, true));
		ConsumerRecord<byte[], byte[]> letter = record("dlq", 0, 9, side.addTo(copy("billing"), moved, false));

		assertThat(LETTER.isOn(letter)).isTrue();
		assertThat(new PassedMark("mail", TopicRole.merge("trips")).isOn(letter)).isFalse();
		assertThat(new PassedMark("billing", TopicRole.merge("refunds")).isOn(letter)).isFalse();
	}

	@Test
	void markOfAMergedRecordDoesNotCountForOneThatIsSentOnWithItsHeaders() {
		Headers headers = SOURCE.addTo(new RecordHeaders(), this.original, true);
		ProducerRecord<byte[], byte[]> merged = new Provenance(Origin.at(this.original), 1).copy(this.original, "trips",
				0, headers, Instant.ofEpochMilli(9));

		assertThat(SOURCE.isOn(record("trips", 50, 9, merged.headers()))).isTrue();
		assertThat(SOURCE.isOn(record("trips", 51, 10, merged.headers()))).isFalse();
	}

	@Test
	void copyOfARecordThatHasNotFailedGetsNoHeader() {
		assertThat(SOURCE.addTo(new RecordHeaders(), this.original, false)).isEmpty();
	}

	@Test
	void letterOfARecordThatFailedBeforeTheFilterHasNotPassed() {
		Headers headers = SOURCE.addTo(failed("billing", "outage", 9), this.original, false);

		assertThat(LETTER.isOn(record("dlq", 0, 9, headers))).isFalse();
	}

	@ParameterizedTest
	@CsvSource({ "billing, nack, 1, true", "billing, too_old, 2, true", "billing, too_old, 0, false",
			"billing, undecodable, 1, false", "mail, nack, 1, false" })
	void olderLetterHasPassedIfItHadAnAttempt(String group, String reason, int attempts, boolean hasPassed) {
		ConsumerRecord<byte[], byte[]> letter = record("dlq", 0, 9, failed(group, reason, attempts));

		assertThat(LETTER.isOn(letter)).isEqualTo(hasPassed);
		assertThat(SOURCE.isOn(letter)).as("as the record of a producer").isFalse();
	}

	@ParameterizedTest
	@CsvSource({ "java.lang.IllegalStateException, true",
			"org.springframework.kafka.support.serializer.DeserializationException, false" })
	void letterOfSpringKafkaHasPassedIfItWasReadable(String cause, boolean hasPassed) {
		Headers headers = copy("billing")
			.add(KafkaHeaders.DLT_EXCEPTION_FQCN, bytes("ListenerExecutionFailedException"))
			.add(KafkaHeaders.DLT_EXCEPTION_CAUSE_FQCN, bytes(cause));

		assertThat(LETTER.isOn(record("dlq", 0, 9, headers))).isEqualTo(hasPassed);
	}

	private static Headers failed(String group, String reason, int attempts) {
		return copy(group).add(HeaderHistory.REASON, bytes(reason)).add(HeaderHistory.ATTEMPTS, bytes("" + attempts));
	}

	private static Headers copy(String group) {
		return new RecordHeaders().add(KafkaHeaders.DLT_ORIGINAL_TOPIC, bytes("trips"))
			.add(KafkaHeaders.DLT_ORIGINAL_PARTITION, new byte[Integer.BYTES])
			.add(KafkaHeaders.DLT_ORIGINAL_OFFSET, ByteBuffer.allocate(Long.BYTES).putLong(42).array())
			.add(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, ByteBuffer.allocate(Long.BYTES).putLong(5).array())
			.add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, bytes(group));
	}

	private static ConsumerRecord<byte[], byte[]> record(String topic, long offset, long timestamp, Headers headers) {
		return new ConsumerRecord<>(topic, 0, offset, timestamp, TimestampType.CREATE_TIME, -1, -1, null, null, headers,
				Optional.empty());
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
