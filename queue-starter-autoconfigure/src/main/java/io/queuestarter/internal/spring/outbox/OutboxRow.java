package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * A row that the relay has claimed.
 *
 * @param id its primary key
 * @param isNamed whether callers can still cancel or replace it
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
record OutboxRow(String id, boolean isNamed, String topic, byte @Nullable [] key, byte @Nullable [] headers,
		byte @Nullable [] payload, @Nullable Long orderKey, int attempts, long bytes) {

	OutboxRow withoutName() {
		return new OutboxRow(OutboxTable.newId(), false, this.topic, this.key, this.headers, this.payload,
				this.orderKey, this.attempts, this.bytes);
	}

	/**
	 * The record has no timestamp, because an old one would trigger fresh-first and
	 * retention. Interceptors and partitioners get its key as text where that is
	 * possible.
	 */
	@SuppressWarnings("NullAway")
	ProducerRecord<Object, Object> record() {
		Object sentKey = Optional.ofNullable(this.key).<Object>flatMap(OutboxRow::asText).orElse(this.key);
		return new ProducerRecord<>(this.topic, null, sentKey, this.payload, HeaderBytes.read(this.headers));
	}

	/** Empty if the application's serializer has written bytes that are not UTF-8. */
	static Optional<String> asText(byte[] key) {
		return Optional.of(new String(key, StandardCharsets.UTF_8))
			.filter((text) -> Arrays.equals(text.getBytes(StandardCharsets.UTF_8), key));
	}

}
