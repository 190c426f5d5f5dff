package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.CharacterCodingException;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.Utf8;

/**
 * A record whose value was decoded from UTF-8. It keeps the bytes, so that the text need
 * not be encoded again to read its JSON.
 */
final class TextRecord extends ConsumerRecord<Object, Object> {

	private static final char REPLACEMENT = 0xFFFD;

	/** Transient, because some applications log records field by field. */
	private final transient byte[] polled;

	TextRecord(ConsumerRecord<byte[], byte[]> record, @Nullable Object key, String value, Headers headers) {
		super(record.topic(), record.partition(), record.offset(), record.timestamp(), record.timestampType(),
				record.serializedKeySize(), record.serializedValueSize(), key, value, headers, record.leaderEpoch());
		this.polled = record.value();
	}

	/**
	 * Returns the polled bytes. Do not change them, because a dead letter may need them.
	 * @throws CharacterCodingException if they are not valid UTF-8
	 */
	byte[] utf8() throws CharacterCodingException {
		// Invalid bytes have become this character, but a producer may also send it.
		// Decoding each value again would add up to 40% to the time for its JSON.
		if (((String) value()).indexOf(REPLACEMENT) >= 0) {
			Utf8.decode(this.polled);
		}
		return this.polled;
	}

}
