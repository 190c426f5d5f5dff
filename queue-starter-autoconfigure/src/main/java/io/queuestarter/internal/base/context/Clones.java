package io.queuestarter.internal.base.context;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Clones polled data for the application's code, which may change the arrays that it
 * gets, for example to decrypt them. Retries and dead letters need the original bytes.
 */
public final class Clones {

	private Clones() {
	}

	public static ConsumerRecord<byte[], byte[]> of(ConsumerRecord<byte[], byte[]> record) {
		return with(record, of(record.key()), of(record.value()), of(record.headers()));
	}

	/**
	 * A record with the position, timestamp and sizes of another one, but the given
	 * content.
	 */
	public static <K, V> ConsumerRecord<K, V> with(ConsumerRecord<?, ?> record, @Nullable K key, @Nullable V value,
			Headers headers) {
		return new ConsumerRecord<>(record.topic(), record.partition(), record.offset(), record.timestamp(),
				record.timestampType(), record.serializedKeySize(), record.serializedValueSize(), key, value, headers,
				record.leaderEpoch());
	}

	public static Headers of(Headers headers) {
		Headers clone = new RecordHeaders();
		// toArray() is cheap for records without headers.
		for (Header header : headers.toArray()) {
			clone.add(new RecordHeader(header.key(), of(header.value())));
		}
		return clone;
	}

	private static byte @Nullable [] of(byte @Nullable [] bytes) {
		return (bytes != null) ? bytes.clone() : null;
	}

}
