package io.queuestarter.internal.engine.copies;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.copies.PendingCopy.Form;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.PassedMark;
import io.queuestarter.internal.engine.delivery.headers.RetryState;

/**
 * Headers added to dead letters and to records in a side topic, after the record's own
 * headers. Where Spring Kafka defines a header, its name and format are used, so tools
 * for Spring Kafka's dead letters work here too.
 */
public final class DeadLetterHeaders {

	/**
	 * Id of the queue; text.
	 */
	public static final String LISTENER = "kafka_queue-listener";

	/**
	 * Reason, as {@link DeadLetterReason#tag()}; text.
	 */
	public static final String REASON = HeaderHistory.REASON;

	/**
	 * Number of attempts made; decimal text.
	 */
	public static final String ATTEMPTS = HeaderHistory.ATTEMPTS;

	/**
	 * Number of merges from the dead-letter topic; decimal text, absent for 0.
	 */
	public static final String MERGES = HeaderHistory.MERGES;

	/**
	 * Size of the original value in bytes, as decimal text. Only a stub has this header:
	 * a dead letter that was written without its value, because it was too large. The
	 * value can be read from the original topic until it is deleted there.
	 */
	public static final String DROPPED_BYTES = "kafka_queue-dropped-bytes";

	/**
	 * Group of the queue's dead-letter listener; text, absent without one. A listener
	 * without committed offsets uses it to skip the letters from before its first
	 * deployment.
	 */
	public static final String NOTIFY = "kafka_queue-notify";

	/**
	 * Number of writes to retry topics; only in format version 1.
	 */
	public static final String RETRIES = "kafka_queue-retries";

	/**
	 * Number of attempts that timed out; only in format version 1.
	 */
	public static final String TIMEOUTS = "kafka_queue-timeouts";

	/** All headers that a queue may add, in the order of a dead letter. */
	private static final List<String> QUEUE_HEADERS = List.of(KafkaHeaders.DLT_ORIGINAL_TOPIC,
			KafkaHeaders.DLT_ORIGINAL_PARTITION, KafkaHeaders.DLT_ORIGINAL_OFFSET, KafkaHeaders.DLT_ORIGINAL_TIMESTAMP,
			KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE, KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, Origin.TOPIC_ID, MERGES,
			LISTENER, REASON, ATTEMPTS, KafkaHeaders.DLT_EXCEPTION_FQCN, KafkaHeaders.DLT_EXCEPTION_CAUSE_FQCN,
			KafkaHeaders.DLT_EXCEPTION_MESSAGE, KafkaHeaders.DLT_EXCEPTION_STACKTRACE, DROPPED_BYTES, RETRIES, TIMEOUTS,
			RetryState.HEADER, RetryState.RETRIES, CopyFormat.HEADER, WriterLabel.HEADER, NOTIFY);

	private static final byte[] NOTHING = {};

	/** Maximum length of the exception message, in characters. */
	static final int MAX_MESSAGE = 1024;

	/** Maximum length of the stack trace, in characters. */
	static final int MAX_STACK_TRACE = 8192;

	private DeadLetterHeaders() {
	}

	private static final byte[] USUAL_TIMESTAMP_TYPE = text(TimestampType.CREATE_TIME.toString());

	/**
	 * Headers for the copy of a failed record: its own headers, followed by its origin
	 * and failure. If the producer has used one of the queue's header names, that header
	 * is kept, but the queue adds its own after it, with an empty value if necessary. So
	 * readers can trust the last header of each name.
	 */
	static Headers of(CopyDetails details, Form form, String queueId, String group) {
		List<Header> kept = headersOf(details);
		Map<String, byte[]> queueHeaders = originHeaders(kept, details, group);
		RetryState retry = details.failure().retry();
		if (retry != null) {
			queueHeaders.put(RetryState.HEADER, text(retry.text()));
			if (retry.retries() > 0) {
				queueHeaders.put(RetryState.RETRIES, text(Integer.toString(retry.retries())));
			}
			kept.add(new RecordHeader(QueueSchedule.HEADER, text(Long.toString(retry.dueMillis()))));
		}
		queueHeaders.put(LISTENER, text(queueId));
		putFailure(details.failure(), form, queueHeaders);
		byte[] value = details.record().value();
		if (form == Form.STUB && value != null) {
			queueHeaders.put(DROPPED_BYTES, text(Integer.toString(value.length)));
		}
		return join(kept, queueHeaders);
	}

	/**
	 * Headers of a record that has not failed: its own, followed by its origin. Values
	 * that a reader assumes anyway are left out, because small records are moved by the
	 * million.
	 */
	static Headers withoutFailure(CopyDetails details, String group) {
		List<Header> kept = headersOf(details);
		Map<String, byte[]> queueHeaders = originHeaders(kept, details, group);
		// The format is kept if the producer has used that header name, because join()
		// would otherwise add an empty value, which is no readable version.
		if (kept.stream().noneMatch((header) -> header.key().equals(CopyFormat.HEADER))) {
			queueHeaders.remove(CopyFormat.HEADER);
		}
		if (Arrays.equals(queueHeaders.get(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE), USUAL_TIMESTAMP_TYPE)) {
			queueHeaders.remove(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE);
		}
		return join(kept, queueHeaders);
	}

	private static List<Header> headersOf(CopyDetails details) {
		return details.isFromOwnTopic() ? RetryState.withoutDueTime(details.record())
				: new ArrayList<>(List.of(details.record().headers().toArray()));
	}

	/**
	 * Returns the queue's headers for the origin, group, format and merge count. If the
	 * record is already a copy, its first origin is kept, and the queue's earlier headers
	 * are removed from {@code kept}.
	 */
	private static Map<String, byte[]> originHeaders(List<Header> kept, CopyDetails details, String group) {
		Map<String, byte[]> queueHeaders = new HashMap<>();
		ConsumerRecord<?, ?> record = details.record();
		putPosition(details.isFromOwnTopic() ? Origin.ofCopy(record) : Origin.at(record), record.timestampType(),
				queueHeaders);
		if (details.isFromOwnTopic()) {
			Map<String, byte[]> before = removeQueueHeaders(kept);
			before.keySet().removeIf((name) -> !queueHeaders.containsKey(name) && !name.equals(Origin.TOPIC_ID));
			// A copy without a timestamp type had the usual one; see withoutFailure().
			if (before.containsKey(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP)) {
				before.putIfAbsent(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE, USUAL_TIMESTAMP_TYPE);
			}
			queueHeaders.putAll(before);
		}
		else if (!details.topicId().isEmpty()) {
			queueHeaders.put(Origin.TOPIC_ID, text(details.topicId()));
		}
		queueHeaders.put(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, text(group));
		queueHeaders.put(CopyFormat.HEADER, text(Integer.toString(CopyFormat.VERSION)));
		if (details.merges() > 0) {
			queueHeaders.put(MERGES, text(Integer.toString(details.merges())));
		}
		return queueHeaders;
	}

	/**
	 * Appends the queue's headers. If the queue has no value for a name that the producer
	 * has used, an empty header hides the producer's value.
	 */
	private static Headers join(List<Header> kept, Map<String, byte[]> queueHeaders) {
		Headers headers = new RecordHeaders(kept);
		for (String name : QUEUE_HEADERS) {
			byte[] value = queueHeaders.get(name);
			if (value != null || headers.lastHeader(name) != null) {
				headers.add(name, (value != null) ? value : NOTHING);
			}
		}
		return headers;
	}

	private static void putFailure(Failure failure, Form form, Map<String, byte[]> queueHeaders) {
		Throwable error = failure.error();
		queueHeaders.put(REASON, text(failure.reason().tag()));
		queueHeaders.put(ATTEMPTS, text(Integer.toString(failure.attempts())));
		queueHeaders.put(KafkaHeaders.DLT_EXCEPTION_FQCN, text(error.getClass().getName()));
		Throwable cause = Errors.causeOf(error);
		if (cause != null) {
			queueHeaders.put(KafkaHeaders.DLT_EXCEPTION_CAUSE_FQCN, text(cause.getClass().getName()));
		}
		if (form == Form.FULL) {
			String message = Errors.messageOf(error);
			if (failure.cure() != null) {
				message = ((message != null) ? cut(message, MAX_MESSAGE / 3) + ". " : "") + failure.cure();
			}
			if (message != null) {
				queueHeaders.put(KafkaHeaders.DLT_EXCEPTION_MESSAGE, text(cut(message, MAX_MESSAGE)));
			}
			queueHeaders.put(KafkaHeaders.DLT_EXCEPTION_STACKTRACE,
					text(StackTraceText.shortened(stackTraceOf(error), MAX_STACK_TRACE)));
		}
	}

	/**
	 * Headers of a record forwarded to another lane: its own and its timestamp.
	 */
	static Headers forwarded(ConsumerRecord<?, ?> record) {
		Headers headers = new RecordHeaders(record.headers());
		if (headers.lastHeader(KafkaHeaders.ORIGINAL_TIMESTAMP) == null) {
			headers.add(KafkaHeaders.ORIGINAL_TIMESTAMP,
					ByteBuffer.allocate(Long.BYTES).putLong(record.timestamp()).array());
		}
		return headers;
	}

	/** A copy of a dead letter's headers, without those that the queue has added. */
	public static Headers original(ConsumerRecord<?, ?> letter) {
		List<Header> kept = RetryState.withoutDueTime(letter);
		removeQueueHeaders(kept);
		return new RecordHeaders(kept).remove(PassedMark.HEADER);
	}

	/** Whether a dead letter has no value because it was too large. */
	public static boolean isStub(ConsumerRecord<?, ?> letter) {
		return HeaderHistory.number(letter, DROPPED_BYTES) > 0;
	}

	private static void putPosition(Origin origin, TimestampType type, Map<String, byte[]> queueHeaders) {
		queueHeaders.put(KafkaHeaders.DLT_ORIGINAL_TOPIC, text(origin.topic()));
		queueHeaders.put(KafkaHeaders.DLT_ORIGINAL_PARTITION,
				ByteBuffer.allocate(Integer.BYTES).putInt(origin.partition()).array());
		queueHeaders.put(KafkaHeaders.DLT_ORIGINAL_OFFSET,
				ByteBuffer.allocate(Long.BYTES).putLong(origin.offset()).array());
		queueHeaders.put(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP,
				ByteBuffer.allocate(Long.BYTES).putLong(origin.timestamp()).array());
		queueHeaders.put(KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE, text(type.toString()));
	}

	/**
	 * Removes the headers that the queue added on the last write: the last header of each
	 * name.
	 * @return their values by name
	 */
	private static Map<String, byte[]> removeQueueHeaders(List<Header> headers) {
		Map<String, byte[]> queueHeaders = new HashMap<>();
		for (int i = headers.size() - 1; i >= 0; i--) {
			Header header = headers.get(i);
			if (QUEUE_HEADERS.contains(header.key()) && !queueHeaders.containsKey(header.key())) {
				queueHeaders.put(header.key(), (header.value() != null) ? header.value() : NOTHING);
				headers.remove(i);
			}
		}
		return queueHeaders;
	}

	private static String stackTraceOf(Throwable error) {
		StringWriter trace = new StringWriter();
		try {
			error.printStackTrace(new PrintWriter(trace));
		}
		catch (Throwable ex) {
			trace.append("(no stack trace: ").append(ex.getClass().getName()).append(')');
		}
		return trace.toString();
	}

	private static String cut(String text, int length) {
		return (text.length() <= length) ? text : text.substring(0, length - 3) + "...";
	}

	private static byte[] text(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
