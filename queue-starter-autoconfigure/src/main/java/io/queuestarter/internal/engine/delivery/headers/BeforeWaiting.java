package io.queuestarter.internal.engine.delivery.headers;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.Clones;

/**
 * Marks a merged dead letter that runs before the waiting records of its key.
 */
public final class BeforeWaiting {

	/** The header, which has an empty value. */
	public static final String HEADER = "kafka_queue-before-waiting";

	private BeforeWaiting() {
	}

	/** Whether a record has the mark. It counts only in a merged copy. */
	public static boolean isOn(ConsumerRecord<?, ?> record) {
		return record.headers().lastHeader(HEADER) != null;
	}

	/**
	 * Returns a letter with or without the mark, which an earlier merge may have left.
	 */
	public static ConsumerRecord<byte[], byte[]> set(ConsumerRecord<byte[], byte[]> letter, boolean isOn) {
		return (isOn(letter) == isOn) ? letter : withHeader(letter, HEADER, isOn ? new byte[0] : null);
	}

	/** Returns a copy of a letter with a header, or without it if the value is null. */
	static ConsumerRecord<byte[], byte[]> withHeader(ConsumerRecord<byte[], byte[]> letter, String name,
			byte @Nullable [] value) {
		Headers headers = new RecordHeaders(letter.headers().toArray()).remove(name);
		return Clones.with(letter, letter.key(), letter.value(), (value != null) ? headers.add(name, value) : headers);
	}

}
