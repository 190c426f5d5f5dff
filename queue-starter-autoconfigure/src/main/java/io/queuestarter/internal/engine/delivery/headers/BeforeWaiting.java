package io.queuestarter.internal.engine.delivery.headers;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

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
		if (isOn(letter) == isOn) {
			return letter;
		}
		Headers headers = new RecordHeaders(letter.headers().toArray()).remove(HEADER);
		return new ConsumerRecord<>(letter.topic(), letter.partition(), letter.offset(), letter.timestamp(),
				letter.timestampType(), letter.serializedKeySize(), letter.serializedValueSize(), letter.key(),
				letter.value(), isOn ? headers.add(HEADER, new byte[0]) : headers, letter.leaderEpoch());
	}

}
