package io.queuestarter.internal.engine.delivery.headers;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.serializer.DeserializationException;

import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * Says on a copy that the filter of a queue has passed its record. The mark is a hash of
 * the group, the source topic and the record's origin. So it means nothing to another
 * queue, or on a new record to which an application has copied the headers.
 *
 * @param group the group of the queue
 * @param role the role of the topic from which the queue has read the record
 */
public record PassedMark(String group, TopicRole role) {

	/**
	 * The header. It is empty on the copy of a failed record that has not passed, because
	 * a copy without it is older than format version 21.
	 */
	public static final String HEADER = "kafka_queue-passed";

	/** Whether a record has passed the filter before it was copied or merged. */
	public boolean isOn(ConsumerRecord<?, ?> record) {
		if (record.headers().lastHeader(HEADER) != null) {
			return textOf(record).equals(StoredHeaders.text(record.headers(), HEADER));
		}
		return this.role.holdsCopies() && hasReachedHandler(record);
	}

	/**
	 * Judges a copy without the header, which may also be a letter of Spring Kafka. A
	 * failure in the filter itself cannot be told from one in the handler. It counts as
	 * the handler's, because the other mistake would lose the record.
	 */
	private boolean hasReachedHandler(ConsumerRecord<?, ?> copy) {
		if (!this.group.equals(StoredHeaders.text(copy.headers(), KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP))) {
			return false;
		}
		String reason = StoredHeaders.text(copy.headers(), HeaderHistory.REASON);
		if (!reason.isEmpty()) {
			return !reason.equals("undecodable") && HeaderHistory.number(copy, HeaderHistory.ATTEMPTS) > 0;
		}
		String exception = StoredHeaders.text(copy.headers(), KafkaHeaders.DLT_EXCEPTION_FQCN);
		String undecodable = DeserializationException.class.getName();
		return !exception.isEmpty() && !exception.equals(undecodable)
				&& !undecodable.equals(StoredHeaders.text(copy.headers(), KafkaHeaders.DLT_EXCEPTION_CAUSE_FQCN));
	}

	/**
	 * Marks the headers of a record's copy.
	 * @param hasJustPassed whether the record has passed since it was read
	 */
	public Headers addTo(Headers copy, ConsumerRecord<?, ?> record, boolean hasJustPassed) {
		boolean hasPassed = hasJustPassed || isOn(record);
		if (hasPassed || copy.lastHeader(HeaderHistory.ATTEMPTS) != null) {
			copy.remove(HEADER).add(HEADER, (hasPassed ? textOf(record) : "").getBytes(StandardCharsets.UTF_8));
		}
		return copy;
	}

	private String textOf(ConsumerRecord<?, ?> record) {
		String text = this.group + "\n" + this.role.source() + "\n" + this.role.origin(record).text();
		CRC32C hash = new CRC32C();
		hash.update(text.getBytes(StandardCharsets.UTF_8));
		return Long.toString(hash.getValue(), Character.MAX_RADIX);
	}

}
