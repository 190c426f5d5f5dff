package io.queuestarter.internal.engine.copies;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.context.StoredHeaders;

/**
 * Marks a record that a queue has written for its own purposes, such as a copy in its
 * side topic. Another service whose topic pattern happens to match that topic can then
 * skip the record, instead of processing it a second time.
 * <p>
 * Applications send records on with all their headers, and the result is a new record. So
 * a label counts only in the topic that it names. A copy in a topic with a default name
 * needs no header, because its origin headers and that name imply the label, in all
 * versions.
 *
 * @param group consumer group of the queue
 * @param source topic of the original, if other groups may want the copy, such as a dead
 * letter; they skip it only if they also read that topic. It is empty for a record that
 * only the queue's own group reads
 */
public record WriterLabel(String group, String source) {

	/**
	 * Header with topic, source and group; text, separated by slashes.
	 */
	public static final String HEADER = "kafka_queue-writer";

	/**
	 * What follows the source's name in the default names of side and schedule topics, in
	 * all versions. Its groups are the queue's id and the rest.
	 */
	public static final Pattern SIDE_SUFFIX = Pattern.compile("-(.+)-(retry|retry-scheduled|retry-[0-9]+|park)");

	/**
	 * The label of a record that only the writing group reads: a waiting copy, a note on
	 * resolved dead letters, or a report.
	 */
	public static WriterLabel internal(String group) {
		return new WriterLabel(group, "");
	}

	/**
	 * Reads the label of a record.
	 * @return the label, or {@code null} if no queue is known to have written the record
	 * to this topic
	 */
	public static @Nullable WriterLabel of(String topic, Headers headers) {
		String[] fields = StoredHeaders.text(headers, HEADER).split("/", 3);
		return (fields.length == 3 && fields[0].equals(topic)) ? new WriterLabel(fields[2], fields[1])
				: implied(topic, headers);
	}

	/**
	 * Derives the label from a default topic name and the origin headers, or returns
	 * null. For example, if the headers name the source {@code trips} and the queue
	 * {@code billing}, a record in {@code trips-dlq} is a dead letter, and a record in
	 * {@code trips-billing-retry} is internal.
	 */
	private static @Nullable WriterLabel implied(String topic, Headers headers) {
		String source = StoredHeaders.text(headers, KafkaHeaders.DLT_ORIGINAL_TOPIC);
		String group = StoredHeaders.text(headers, KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP);
		if (source.isEmpty() || group.isEmpty() || !topic.startsWith(source)) {
			return null;
		}
		String suffix = topic.substring(source.length());
		String queue = StoredHeaders.text(headers, DeadLetterHeaders.LISTENER);
		Matcher side = SIDE_SUFFIX.matcher(suffix);
		if (!side.matches()) {
			return (suffix.equals("-dlq") && !queue.isEmpty()) ? new WriterLabel(group, source) : null;
		}
		if (!queue.isEmpty()) {
			return side.group(1).equals(TopicState.toLegalName(queue)) ? internal(group) : null;
		}
		// Without a queue's id, this is either the copy of a record that has not failed,
		// or a copy by Spring Kafka, which has an exception. The topic's name alone
		// proves little, so only a group that also reads the source may skip the record.
		return StoredHeaders.text(headers, KafkaHeaders.DLT_EXCEPTION_FQCN).isEmpty() ? new WriterLabel(group, source)
				: null;
	}

	/**
	 * Adds this label to the headers of a record that is about to be sent, unless the
	 * label is implied.
	 */
	public ProducerRecord<byte[], byte[]> addTo(ProducerRecord<byte[], byte[]> record) {
		Headers headers = record.headers().remove(HEADER);
		WriterLabel implied = implied(record.topic(), headers);
		// For an internal record any implied label is enough. That saves a header,
		// because small records are moved by the million.
		if (implied == null || !(this.source.isEmpty() || equals(implied))) {
			headers.add(HEADER,
					String.join("/", record.topic(), this.source, this.group).getBytes(StandardCharsets.UTF_8));
		}
		return record;
	}

}
