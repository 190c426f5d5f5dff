package io.queuestarter.internal.engine.delivery.headers;

import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * The position at which a record was first read. Copies carry it in their headers, so it
 * stays the same in side topics, dead-letter topics and merges.
 *
 * @param topic source topic
 * @param timestamp timestamp of the record, which distinguishes it from a record at the
 * same offset of a deleted topic with the same name
 * @param topicId short form of the source topic's id, or empty if it is unknown
 */
public record Origin(String topic, int partition, long offset, long timestamp, String topicId) {

	/**
	 * Header of a copy with the {@link #topicId()} of its source; text. The name is
	 * short, because small records are moved by the million.
	 */
	public static final String TOPIC_ID = "kafka_queue-t";

	/**
	 * Header of a record that was merged to its source topic; text.
	 */
	public static final String HEADER = "kafka_queue-origin";

	/** Number of different short ids, which have up to five digits of base 36. */
	private static final int SHORT_IDS = 36 * 36 * 36 * 36 * 36;

	private static final Pattern TEXT = Pattern
		.compile("([a-zA-Z0-9._-]{1,249})/([0-9]{1,9})/([0-9]{1,18})/([0-9]{1,18})");

	public Origin(String topic, int partition, long offset, long timestamp) {
		this(topic, partition, offset, timestamp, "");
	}

	/**
	 * Shortens the id of a topic to at most five characters, because each copy has it. An
	 * unknown id stays empty.
	 */
	public static String shortId(String identity) {
		return identity.isEmpty() ? ""
				: Integer.toString(Math.floorMod(identity.hashCode(), SHORT_IDS), Character.MAX_RADIX);
	}

	public TopicPartition topicPartition() {
		return new TopicPartition(this.topic, this.partition);
	}

	public Origin withTopicId(String id) {
		return new Origin(this.topic, this.partition, this.offset, this.timestamp, id);
	}

	/**
	 * Whether the record is known to be from another topic than the one with this short
	 * id, such as a deleted topic of the same name. It is {@code false} if either id is
	 * unknown.
	 */
	public boolean isFromOtherTopicThan(String id) {
		return !id.isEmpty() && !this.topicId.isEmpty() && !id.equals(this.topicId);
	}

	/**
	 * Reads where a record was first read, before any move or merge.
	 * @param isFromOwnTopic whether the record is from a topic that the queue itself
	 * writes
	 */
	public static Origin of(ConsumerRecord<?, ?> record, boolean isFromOwnTopic) {
		return Provenance.of(record, isFromOwnTopic).origin();
	}

	/** The record's own position, whatever its headers say. */
	public static Origin at(ConsumerRecord<?, ?> record) {
		return new Origin(record.topic(), record.partition(), record.offset(), record.timestamp());
	}

	/** A record's own position as text, such as {@code trips-0@1042}. */
	public static String positionOf(ConsumerRecord<?, ?> record) {
		return record.topic() + "-" + record.partition() + "@" + record.offset();
	}

	/**
	 * The unverified origin in {@link #HEADER}, which any producer may have written; null
	 * if there is none.
	 */
	static @Nullable Origin claimed(ConsumerRecord<?, ?> record) {
		Matcher copied = TEXT.matcher(StoredHeaders.text(record.headers(), HEADER));
		return copied.matches() ? new Origin(copied.group(1), Integer.parseInt(copied.group(2)),
				Long.parseLong(copied.group(3)), Long.parseLong(copied.group(4))) : null;
	}

	/**
	 * Reads the origin from the headers that the queue wrote when it copied the record,
	 * or from those of Spring Kafka's retry topics. Without valid headers, the result is
	 * the record's own position.
	 */
	public static Origin ofCopy(ConsumerRecord<?, ?> record) {
		return (StoredHeaders.bytes(record.headers(), KafkaHeaders.DLT_ORIGINAL_TOPIC) != null)
				? read(record, KafkaHeaders.DLT_ORIGINAL_TOPIC, KafkaHeaders.DLT_ORIGINAL_PARTITION,
						KafkaHeaders.DLT_ORIGINAL_OFFSET, KafkaHeaders.DLT_ORIGINAL_TIMESTAMP)
				: read(record, KafkaHeaders.ORIGINAL_TOPIC, KafkaHeaders.ORIGINAL_PARTITION,
						KafkaHeaders.ORIGINAL_OFFSET, KafkaHeaders.ORIGINAL_TIMESTAMP);
	}

	private static Origin read(ConsumerRecord<?, ?> record, String topicHeader, String partitionHeader,
			String offsetHeader, String timestampHeader) {
		ByteBuffer partition = number(record, partitionHeader, Integer.BYTES);
		ByteBuffer offset = number(record, offsetHeader, Long.BYTES);
		ByteBuffer timestamp = number(record, timestampHeader, Long.BYTES);
		if (partition == null || offset == null || timestamp == null || partition.getInt(0) < 0
				|| offset.getLong(0) < 0) {
			return at(record);
		}
		return new Origin(StoredHeaders.text(record.headers(), topicHeader), partition.getInt(), offset.getLong(),
				timestamp.getLong(), StoredHeaders.text(record.headers(), TOPIC_ID));
	}

	/**
	 * Makes a copy look like its original: it gets the original topic, partition, offset
	 * and timestamp, and loses the due time that the queue added for a retry.
	 */
	public static <K, V> ConsumerRecord<K, V> restore(ConsumerRecord<K, V> record) {
		Origin origin = ofCopy(record);
		return new ConsumerRecord<>(origin.topic, origin.partition, origin.offset, origin.timestamp,
				record.timestampType(), record.serializedKeySize(), record.serializedValueSize(), record.key(),
				record.value(), new RecordHeaders(RetryState.withoutDueTime(record)), record.leaderEpoch());
	}

	static @Nullable ByteBuffer number(ConsumerRecord<?, ?> record, String name, int bytes) {
		byte[] value = StoredHeaders.bytes(record.headers(), name);
		return (value != null && value.length == bytes) ? ByteBuffer.wrap(value) : null;
	}

	/** Value of the header {@link #HEADER}. */
	public String text() {
		return this.topic + "/" + this.partition + "/" + this.offset + "/" + this.timestamp;
	}

}
