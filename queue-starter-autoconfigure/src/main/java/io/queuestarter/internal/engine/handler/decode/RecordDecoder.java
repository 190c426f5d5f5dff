package io.queuestarter.internal.engine.handler.decode;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;

import io.queuestarter.internal.base.context.Clones;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * Deserializes a polled record for its handler. The application gets only copies of key,
 * value and headers, so it cannot change what a retry or dead letter will contain.
 * <em>Thread-safe.</em>
 *
 * @param allowsTrailingText whether a JSON deserializer may ignore what follows the first
 * value
 * @param correctsNames whether a JSON deserializer also reads misnamed fields
 * @param isPlain see {@link #plain()}
 */
public record RecordDecoder(PartDecoder keys, PartDecoder values, boolean allowsTrailingText, boolean correctsNames,
		boolean isPlain) {

	public RecordDecoder(PartDecoder keys, PartDecoder values, boolean allowsTrailingText, boolean correctsNames) {
		this(keys, values, allowsTrailingText, correctsNames, false);
	}

	/**
	 * Deserializes a record. The handler sees topic, offset and time of the record that
	 * was sent, also if it has waited in another topic since.
	 */
	public ConsumerRecord<Object, Object> decode(Attempt attempt) {
		return decode(asSent(attempt), this.isPlain ? null : attempt);
	}

	/**
	 * Deserializes any record. If an attempt is given, an invalid schedule header fails,
	 * too.
	 */
	public ConsumerRecord<Object, Object> decode(ConsumerRecord<byte[], byte[]> record, @Nullable Attempt attempt) {
		Headers headers = Clones.of(record.headers());
		if (attempt != null) {
			long retriedNanos = attempt.clock().startedNanos() - attempt.delivery().firstStartNanos();
			for (Header header : headers.toArray()) {
				Schedule.check(header, attempt, retriedNanos);
			}
		}
		if (!this.allowsTrailingText) {
			this.keys.refuseTrailingText(record.key());
			this.values.refuseTrailingText(record.value());
		}
		Object key = this.keys.decode(record.topic(), headers, record.key(), this.isPlain, this.correctsNames);
		Object value = this.values.decode(record.topic(), headers, record.value(), this.isPlain, this.correctsNames);
		if (!this.isPlain && value instanceof String text && this.values.isUtf8()) {
			return new TextRecord(record, key, text, headers);
		}
		return Clones.with(record, key, value, headers);
	}

	/**
	 * Whether the deserializer of values is one that may leave JSON to the application's
	 * mapper.
	 */
	public boolean mayLeaveJson() {
		return this.values.uses(StringDeserializer.class) || this.values.uses(ByteArrayDeserializer.class)
				|| this.values.uses(ErrorHandlingDeserializer.class);
	}

	/**
	 * The record of an attempt, with the topic, partition and offset that it had in its
	 * source topic.
	 */
	public static ConsumerRecord<byte[], byte[]> asSent(Attempt attempt) {
		return attempt.delivery().range().role().original(attempt.record());
	}

	/**
	 * Returns a decoder that behaves as for a plain {@code @KafkaListener}, and fails
	 * only where Kafka's consumer would. The schedule header is not checked, and the
	 * failure of an {@code ErrorHandlingDeserializer} stays in its header.
	 */
	public RecordDecoder plain() {
		return new RecordDecoder(this.keys, this.values, true, false, true);
	}

}
