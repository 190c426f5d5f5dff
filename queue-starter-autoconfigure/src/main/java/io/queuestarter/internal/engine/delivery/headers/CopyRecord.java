package io.queuestarter.internal.engine.delivery.headers;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * A copy that the queue sends to another topic, and whose headers cannot be changed:
 * {@link #headers()} returns a new object each time. Otherwise a tracing agent would
 * replace the original record's trace and baggage headers with those of the sending
 * thread. <em>Thread-safe.</em>
 */
public final class CopyRecord extends ProducerRecord<byte[], byte[]> {

	public CopyRecord(ProducerRecord<byte[], byte[]> copy) {
		super(copy.topic(), copy.partition(), copy.timestamp(), copy.key(), copy.value(), copy.headers());
	}

	@Override
	public Headers headers() {
		return new RecordHeaders(super.headers());
	}

}
