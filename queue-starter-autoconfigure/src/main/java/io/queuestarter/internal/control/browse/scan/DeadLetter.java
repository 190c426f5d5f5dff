package io.queuestarter.internal.control.browse.scan;

import java.time.Instant;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.retrytopic.RetryTopicHeaders;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.base.context.StoredHeaders;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.copies.DeadLetterReason;

/**
 * A record of a dead-letter topic, with its origin and failure. Reads the headers of this
 * library and of Spring Kafka. Values are {@code null} if their header is missing or
 * malformed. <em>Not thread-safe</em>, because Kafka's headers are not.
 */
public final class DeadLetter {

	/** Header that marks a note, which lists resolved offsets. */
	public static final String NOTE_HEADER = "kafka_queue-resolved";

	/**
	 * Stands for a missing exception or reason.
	 */
	public static final String UNKNOWN = "unknown";

	private final ConsumerRecord<byte[], byte[]> record;

	private final LetterHeaders headers;

	private final TopicPartition partition;

	DeadLetter(ConsumerRecord<byte[], byte[]> record, TopicPartition partition) {
		this.record = record;
		this.headers = new LetterHeaders(record.headers());
		this.partition = partition;
	}

	public static DeadLetter of(ConsumerRecord<byte[], byte[]> record) {
		return new DeadLetter(record, new TopicPartition(record.topic(), record.partition()));
	}

	/** Record in the dead-letter topic. */
	public ConsumerRecord<byte[], byte[]> record() {
		return this.record;
	}

	/** Source topic of the record. */
	public @Nullable String originTopic() {
		return this.headers.name(KafkaHeaders.DLT_ORIGINAL_TOPIC, KafkaHeaders.ORIGINAL_TOPIC);
	}

	/** Partition in the source topic. */
	public @Nullable Integer originPartition() {
		return this.headers.fourBytes(KafkaHeaders.DLT_ORIGINAL_PARTITION, KafkaHeaders.ORIGINAL_PARTITION);
	}

	/** Offset in the source topic. */
	public @Nullable Long originOffset() {
		return this.headers.eightBytes(KafkaHeaders.DLT_ORIGINAL_OFFSET, KafkaHeaders.ORIGINAL_OFFSET);
	}

	/**
	 * Timestamp in the source topic. Spring Kafka's retry topics store it in a separate
	 * header.
	 */
	public @Nullable Instant originTimestamp() {
		Long millis = this.headers.eightBytes(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, KafkaHeaders.ORIGINAL_TIMESTAMP);
		if (millis == null) {
			millis = this.headers.anyBytes(RetryTopicHeaders.DEFAULT_HEADER_ORIGINAL_TIMESTAMP);
		}
		return (millis != null) ? Instant.ofEpochMilli(millis) : null;
	}

	/** Consumer group that dead-lettered the record. */
	public @Nullable String group() {
		return this.headers.name(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP);
	}

	/** Id of the queue that dead-lettered the record. */
	public @Nullable String listener() {
		return this.headers.name(DeadLetterHeaders.LISTENER);
	}

	/**
	 * Why the record was dead-lettered.
	 * @return the {@link DeadLetterReason#tag() tag} of the reason, or {@code null} if
	 * unknown
	 */
	public @Nullable String reason() {
		String stored = this.headers.name(DeadLetterHeaders.REASON);
		// Format version 1 has another name for this reason.
		return "hol_cancel".equals(stored) ? DeadLetterReason.BLOCKING.tag() : stored;
	}

	/** Number of attempts; 0 if unknown. */
	public int attempts() {
		int ours = StoredHeaders.count(record().headers(), DeadLetterHeaders.ATTEMPTS);
		if (ours >= 0) {
			return ours;
		}
		Long springs = this.headers.anyBytes(RetryTopicHeaders.DEFAULT_HEADER_ATTEMPTS);
		return (springs != null && springs <= Integer.MAX_VALUE) ? springs.intValue() : 0;
	}

	/** How often the record was merged before it was dead-lettered again. */
	public int merges() {
		return Math.max(0, StoredHeaders.count(record().headers(), DeadLetterHeaders.MERGES));
	}

	/** Exception class of the last attempt. */
	public @Nullable String exception() {
		return this.headers.name(KafkaHeaders.DLT_EXCEPTION_FQCN, KafkaHeaders.EXCEPTION_FQCN,
				KafkaHeaders.DLT_KEY_EXCEPTION_FQCN, KafkaHeaders.KEY_EXCEPTION_FQCN);
	}

	/** Class of the exception's cause. */
	public @Nullable String cause() {
		return this.headers.name(KafkaHeaders.DLT_EXCEPTION_CAUSE_FQCN, KafkaHeaders.EXCEPTION_CAUSE_FQCN);
	}

	/** Message of the exception. */
	public @Nullable String message() {
		return this.headers.text(KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.EXCEPTION_MESSAGE,
				KafkaHeaders.DLT_KEY_EXCEPTION_MESSAGE, KafkaHeaders.KEY_EXCEPTION_MESSAGE);
	}

	/** Stack trace of the exception, or null. */
	public @Nullable String stackTrace() {
		return this.headers.text(KafkaHeaders.DLT_EXCEPTION_STACKTRACE, KafkaHeaders.EXCEPTION_STACKTRACE,
				KafkaHeaders.DLT_KEY_EXCEPTION_STACKTRACE, KafkaHeaders.KEY_EXCEPTION_STACKTRACE);
	}

	/**
	 * Exception class for statistics. A {@link QueueRejectException} is counted by its
	 * cause, if it has one.
	 * @return the class name, or {@code unknown}
	 */
	public String kind() {
		String type = exception();
		String cause = QueueRejectException.class.getName().equals(type) ? cause() : null;
		return (cause != null) ? cause : (type != null) ? type : UNKNOWN;
	}

	/** Whether its handler has committed work, which a merge would repeat. */
	public boolean isPartialCommit() {
		String name = QueuePartialCommitException.class.getName();
		return name.equals(exception()) || name.equals(cause());
	}

	/** Partition of the dead-letter topic. */
	public TopicPartition partition() {
		return this.partition;
	}

	/** Offset in the dead-letter topic. */
	public long offset() {
		return this.record.offset();
	}

	/**
	 * When the record was dead-lettered, which is its timestamp in the dead-letter topic.
	 */
	public Instant timestamp() {
		return Instant.ofEpochMilli(this.record.timestamp());
	}

	/**
	 * Whether this is no letter, but a note of any group. The header alone is no proof,
	 * because any producer can set it on a record that is later dead-lettered. But such a
	 * letter names its source topic.
	 */
	public boolean isNote() {
		return record().headers().lastHeader(NOTE_HEADER) != null && originTopic() == null && group() != null;
	}

}
