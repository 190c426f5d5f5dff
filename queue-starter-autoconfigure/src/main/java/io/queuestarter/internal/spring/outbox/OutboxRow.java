package io.queuestarter.internal.spring.outbox;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * A row that the relay has claimed.
 *
 * @param id its primary key
 * @param topic topic of its record
 * @param key key of its record, or {@code null}
 * @param headers the stored headers
 * @param payload value of its record, or {@code null}
 * @param orderKey the same for all rows that must keep their order; {@code null} if it
 * has none
 * @param attempts failed or slow sends so far
 * @param bytes size of its record, above 0
 */
@SuppressWarnings("ArrayRecordComponent") // Nothing compares or changes the bytes.
record OutboxRow(String id, String topic, @Nullable String key, byte @Nullable [] headers, byte @Nullable [] payload,
		@Nullable Long orderKey, int attempts, long bytes) {

	/** It has no timestamp: an old one would trigger fresh-first and retention. */
	@SuppressWarnings("NullAway")
	ProducerRecord<String, Object> record() {
		return new ProducerRecord<>(this.topic, null, this.key, this.payload, HeaderBytes.read(this.headers));
	}

}
