package io.queuestarter.internal.engine.handler.decode;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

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
		// Decoding turns invalid bytes into this character, but the producer may also
		// have sent it. A strict decoder throws only in the first case.
		if (((String) value()).indexOf(REPLACEMENT) >= 0) {
			StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(this.polled));
		}
		return this.polled;
	}

}
