package io.queuestarter.internal.engine.deadletter;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.cluster.TopicState;

/**
 * Says that a queue wrote a record to a topic for its own purposes. The topic pattern of
 * another service may match that topic.
 * <p>
 * Applications send records on with all their headers, and the result is a new record. So
 * a label counts only in the topic that it names. A copy in a topic with a default name
 * needs no header: its origin and that name imply the label, in all versions.
 *
 * @param group consumer group of the queue
 * @param source topic of the original, if others may want the copy, such as a dead
 * letter; empty for a record that only the group reads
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
	 * The label of a waiting record, a note or a report.
	 * @param group the group that writes and reads it
	 * @return the label
	 */
	public static WriterLabel internal(String group) {
		return new WriterLabel(group, "");
	}

	/**
	 * Reads the label of a record.
	 * @param topic its topic
	 * @param headers its headers
	 * @return the label, or {@code null} if no queue is known to have written it there
	 */
	public static @Nullable WriterLabel of(String topic, Headers headers) {
		String[] fields = text(headers, HEADER).split("/", 3);
		return (fields.length == 3 && fields[0].equals(topic)) ? new WriterLabel(fields[2], fields[1])
				: implied(topic, headers);
	}

	private static @Nullable WriterLabel implied(String topic, Headers headers) {
		String source = text(headers, KafkaHeaders.DLT_ORIGINAL_TOPIC);
		String group = text(headers, KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP);
		if (source.isEmpty() || group.isEmpty() || !topic.startsWith(source)) {
			return null;
		}
		String suffix = topic.substring(source.length());
		String queue = text(headers, DeadLetterHeaders.LISTENER);
		Matcher side = SIDE_SUFFIX.matcher(suffix);
		if (!side.matches()) {
			return (suffix.equals("-dlq") && !queue.isEmpty()) ? new WriterLabel(group, source) : null;
		}
		if (!queue.isEmpty()) {
			return side.group(1).equals(TopicState.legal(queue)) ? internal(group) : null;
		}
		// Spring Kafka's copies have an exception. Without a queue's id the name proves
		// little, so only a reader of the source may skip the record.
		return text(headers, KafkaHeaders.DLT_EXCEPTION_FQCN).isEmpty() ? new WriterLabel(group, source) : null;
	}

	private static String text(Headers headers, String name) {
		Header header = headers.lastHeader(name);
		return (header != null && header.value() != null) ? new String(header.value(), StandardCharsets.UTF_8) : "";
	}

	/**
	 * Gives a record this label.
	 * @param record a record that is about to be sent; its headers are changed
	 * @return the record
	 */
	public ProducerRecord<byte[], byte[]> addTo(ProducerRecord<byte[], byte[]> record) {
		Headers headers = record.headers().remove(HEADER);
		WriterLabel implied = implied(record.topic(), headers);
		// Small records are moved by the million, so any implied label suffices for them.
		if (implied == null || !(this.source.isEmpty() || equals(implied))) {
			headers.add(HEADER,
					String.join("/", record.topic(), this.source, this.group).getBytes(StandardCharsets.UTF_8));
		}
		return record;
	}

}
