package io.queuestarter.internal.spring.outbox;

import java.util.Optional;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.Utf8;

/**
 * A row of the outbox that the relay has read in order to send it to Kafka.
 *
 * @param id its primary key
 * @param isNamed whether it has a name, by which callers can still cancel or replace it
 * @param topic topic of its record
 * @param key key of its record, or {@code null}
 * @param headers the encoded headers
 * @param payload value of its record, or {@code null}
 * @param orderKey hash of topic and key, shared by the rows that must keep their order;
 * {@code null} if the row needs no order
 * @param attempts failed or slow sends so far
 * @param bytes size of its record, above 0
 */
@SuppressWarnings("ArrayRecordComponent") // Nothing compares or changes the bytes.
record OutboxRow(String id, boolean isNamed, String topic, byte @Nullable [] key, byte @Nullable [] headers,
		byte @Nullable [] payload, @Nullable Long orderKey, int attempts, long bytes) {

	/** Also replaces the id, because the id of a named row is derived from its name. */
	OutboxRow withoutName() {
		return new OutboxRow(OutboxTable.newIdAfter(this.id), false, this.topic, this.key, this.headers, this.payload,
				this.orderKey, this.attempts, this.bytes);
	}

	/**
	 * The record to send. It has no timestamp, because an old timestamp would trigger
	 * {@code fresh-first} and retention. Interceptors and partitioners get the key as
	 * text where that is possible.
	 */
	@SuppressWarnings("NullAway")
	ProducerRecord<Object, Object> record() {
		Object sentKey = Optional.ofNullable(this.key).<Object>flatMap(OutboxRow::asText).orElse(this.key);
		return new ProducerRecord<>(this.topic, null, sentKey, this.payload, HeaderBytes.read(this.headers));
	}

	/** Empty if the application's serializer has written bytes that are not UTF-8. */
	static Optional<String> asText(byte[] key) {
		return Optional.ofNullable(Utf8.textOf(key));
	}

}
