package io.queuestarter.handler;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * A record whose value is text in UTF-8, which is decoded on first access. JSON is read
 * from the bytes, so most handlers never need the text. <em>Thread-safe</em>, except for
 * its headers.
 */
final class TextRecord extends ConsumerRecord<Object, Object> {

	private static final char REPLACEMENT = 0xFFFD;

	private final byte[] bytes;

	/** Threads that race create equal strings. */
	private @Nullable String text;

	TextRecord(ConsumerRecord<byte[], byte[]> record, @Nullable Object key, Headers headers) {
		super(record.topic(), record.partition(), record.offset(), record.timestamp(), record.timestampType(),
				record.serializedKeySize(), record.serializedValueSize(), key, null, headers, record.leaderEpoch());
		this.bytes = record.value();
	}

	/** The polled bytes, which a dead letter would contain. Do not change them. */
	byte[] bytes() {
		return this.bytes;
	}

	@Override
	public String value() {
		String known = this.text;
		if (known == null) {
			known = new String(this.bytes, StandardCharsets.UTF_8);
			this.text = known;
		}
		return known;
	}

	/** Whether the text may differ from the bytes, because they are malformed. */
	boolean hasReplacements() {
		return value().indexOf(REPLACEMENT) >= 0;
	}

	@Override
	public String toString() {
		return new ConsumerRecord<>(topic(), partition(), offset(), timestamp(), timestampType(), serializedKeySize(),
				serializedValueSize(), key(), value(), headers(), leaderEpoch())
			.toString();
	}

}
