package io.queuestarter.internal.engine.copies;

import java.nio.charset.StandardCharsets;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.copies.PendingCopy.Form;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A producer may name its headers like those of the queue. They mean nothing to the
 * queue, and the record keeps them.
 */
class DeadLetterHeadersTests {

	private static final byte[] FORGED = text("99");

	private final ConsumerRecord<byte[], byte[]> record = Records.record(Records.partition(0), 0, 10);

	private final Failure failure = new Failure(DeadLetterReason.BLOCKING, 1, new IllegalStateException());

	@ParameterizedTest
	@ValueSource(strings = { HeaderHistory.ATTEMPTS, HeaderHistory.MERGES, DeadLetterHeaders.DROPPED_BYTES,
			KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.DLT_EXCEPTION_CAUSE_FQCN,
			KafkaHeaders.DLT_ORIGINAL_OFFSET })
	void headerThatAProducerForgedMeansNothingAndStaysWithTheRecord(String name) {
		this.record.headers().add("tenant", text("blue")).add(name, FORGED);

		ConsumerRecord<byte[], byte[]> letter = letter(this.record, false, Form.FULL);
		DeadLetter read = DeadLetter.of(letter);

		assertThat(read.attempts()).isOne();
		assertThat(read.merges()).isZero();
		assertThat(read.message()).isNull();
		assertThat(read.cause()).isNull();
		assertThat(read.originOffset()).isZero();
		assertThat(DeadLetterHeaders.isStub(letter)).isFalse();
		assertThat(DeadLetterHeaders.original(letter)).isEqualTo(this.record.headers());
	}

	@ParameterizedTest
	@EnumSource(Form.class)
	void recordKeepsItsHeadersThroughSideTopicAndDeadLetterTopic(Form form) {
		for (String name : List.of(HeaderHistory.MERGES, DeadLetterHeaders.DROPPED_BYTES,
				KafkaHeaders.DLT_EXCEPTION_MESSAGE)) {
			this.record.headers().add(name, FORGED);
		}

		ConsumerRecord<byte[], byte[]> side = letter(this.record, false, Form.FULL);
		ConsumerRecord<byte[], byte[]> letter = letter(side, true, form);

		assertThat(DeadLetterHeaders.original(letter)).isEqualTo(this.record.headers());
		assertThat(DeadLetterHeaders.isStub(letter)).isEqualTo(form == Form.STUB);
		assertThat(letter.headers().headers(KafkaHeaders.DLT_ORIGINAL_TOPIC)).hasSize(1);
	}

	private ConsumerRecord<byte[], byte[]> letter(ConsumerRecord<byte[], byte[]> from, boolean own, Form form) {
		Headers headers = DeadLetterHeaders.of(new CopyDetails(from, own, this.failure, 0, ""), form, "orders",
				"group");
		ConsumerRecord<byte[], byte[]> letter = new ConsumerRecord<>("orders-dlq", 0, 7, from.key(), from.value());
		for (Header header : headers) {
			letter.headers().add(header);
		}
		return letter;
	}

	private static byte[] text(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
