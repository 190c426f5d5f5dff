package io.queuestarter.internal.control.topics;

import java.util.Arrays;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.delivery.headers.Origin;

/**
 * A merged dead letter in a side or source topic.
 *
 * @param partition where it is
 * @param original where its record was before it was dead-lettered
 * @param content a hash of its key and value
 */
record MergedCopy(TopicPartition partition, long offset, Origin original, int content) {

	static MergedCopy of(ConsumerRecord<byte[], byte[]> record, Origin original) {
		return new MergedCopy(new TopicPartition(record.topic(), record.partition()), record.offset(), original,
				contentOf(record));
	}

	private static int contentOf(ConsumerRecord<byte[], byte[]> record) {
		return 31 * Arrays.hashCode(record.key()) + Arrays.hashCode(record.value());
	}

	TopicPartition source() {
		return new TopicPartition(this.original.topic(), this.original.partition());
	}

	/** A recreated or mirrored topic has another record at the offset of the original. */
	boolean isCopyOf(ConsumerRecord<byte[], byte[]> atOriginalOffset) {
		return atOriginalOffset.timestamp() == this.original.timestamp() && contentOf(atOriginalOffset) == this.content;
	}

}
