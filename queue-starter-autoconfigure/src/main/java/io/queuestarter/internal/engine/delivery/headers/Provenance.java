package io.queuestarter.internal.engine.delivery.headers;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * The origin and merge count of a record in a source topic. A queue may have written the
 * record there, by merging a dead letter or forwarding it to another lane. Headers then
 * name its first position, so that it keeps its id.
 * <p>
 * But applications also send records on with all their headers, and the result must count
 * as a new record. So the headers are trusted only together with a "seal": a header that
 * names the topic and timestamp with which the queue wrote the copy. If the broker sets
 * the timestamps, only the topic is compared.
 *
 * @param origin where the record was first read
 * @param merges how often it was merged
 */
public record Provenance(Origin origin, int merges) {

	/**
	 * Header with topic, timestamp and merge count of a copy; text.
	 */
	public static final String SEAL = "kafka_queue-seal";

	private static final Pattern TEXT = Pattern.compile("([^/]{1,249})/([0-9]{1,18})/([0-9]{1,9})");

	/** A higher merge count in a record without a seal (format version 2) is ignored. */
	private static final int MAX_UNSEALED_MERGES = 1000;

	/**
	 * Reads the provenance that a record has, or had, in its source topic.
	 * @param isFromOwnTopic whether the record is from a topic that the queue itself
	 * writes
	 */
	public static Provenance of(ConsumerRecord<?, ?> record, boolean isFromOwnTopic) {
		Origin position = isFromOwnTopic ? Origin.ofCopy(record) : Origin.at(record);
		Origin claimed = Origin.claimed(record);
		if (claimed == null) {
			return new Provenance(position, 0);
		}
		if (record.headers().lastHeader(SEAL) == null) {
			return unsealed(record, position, claimed);
		}
		Matcher seal = TEXT.matcher(StoredHeaders.text(record.headers(), SEAL));
		String timestampType = isFromOwnTopic
				? StoredHeaders.text(record.headers(), KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE)
				: record.timestampType().toString();
		boolean isSealValid = seal.matches() && seal.group(1).equals(position.topic())
				&& (Long.parseLong(seal.group(2)) == position.timestamp()
						|| timestampType.equals(TimestampType.LOG_APPEND_TIME.toString()));
		return isSealValid ? new Provenance(claimed, Integer.parseInt(seal.group(3))) : new Provenance(position, 0);
	}

	/**
	 * Reads a record of format version 2, which had no seal. The record keeps the origin
	 * in its header, and so its id, in two cases:
	 * <ul>
	 * <li>It was merged: the origin names the record's own topic. At most one merge is
	 * counted, so that no producer can use up the limit of merges with a header.</li>
	 * <li>It was forwarded to another lane: the header with the original timestamp, which
	 * forwarding adds, matches the origin.</li>
	 * </ul>
	 */
	private static Provenance unsealed(ConsumerRecord<?, ?> record, Origin position, Origin claimed) {
		if (claimed.topic().equals(position.topic())) {
			int merges = HeaderHistory.number(record, HeaderHistory.MERGES);
			return new Provenance(claimed, (merges <= MAX_UNSEALED_MERGES) ? Math.min(merges, 1) : 0);
		}
		ByteBuffer forwarded = Origin.number(record, KafkaHeaders.ORIGINAL_TIMESTAMP, Long.BYTES);
		return new Provenance((forwarded != null && forwarded.getLong() == claimed.timestamp()) ? claimed : position,
				0);
	}

	/**
	 * Creates a copy of a record with this provenance and a seal. The copy gets a new
	 * timestamp, because Kafka deletes records by age.
	 * @param partition the target partition, or {@code null} for any
	 * @param headers the other headers of the copy; this method changes them
	 */
	public ProducerRecord<byte[], byte[]> copy(ConsumerRecord<byte[], byte[]> record, String topic,
			@Nullable Integer partition, Headers headers, Instant time) {
		long now = time.toEpochMilli();
		if (this.merges > 0) {
			set(headers, HeaderHistory.MERGES, Integer.toString(this.merges));
		}
		set(headers, Origin.HEADER, this.origin.text());
		set(headers, SEAL, topic + "/" + now + "/" + this.merges);
		return new ProducerRecord<>(topic, partition, now, record.key(), record.value(), headers);
	}

	private static void set(Headers headers, String name, String value) {
		headers.remove(name).add(name, value.getBytes(StandardCharsets.UTF_8));
	}

}
