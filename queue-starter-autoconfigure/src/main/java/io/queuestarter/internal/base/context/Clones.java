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
		return new ConsumerRecord<>(record.topic(), record.partition(), record.offset(), record.timestamp(),
				record.timestampType(), record.serializedKeySize(), record.serializedValueSize(), of(record.key()),
				of(record.value()), of(record.headers()), record.leaderEpoch());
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
