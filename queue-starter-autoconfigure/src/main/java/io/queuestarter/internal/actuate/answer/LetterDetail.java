package io.queuestarter.internal.actuate.answer;

import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.view.search.DecodedContent;
import io.queuestarter.internal.view.search.RecordOutcome;

/**
 * A dead letter as shown to operators.
 *
 * @param topic dead-letter topic
 * @param dlq partition and offset in that topic, such as {@code 0@88}
 * @param timestamp when the record was dead-lettered
 * @param resolved whether it was merged, replayed or purged
 * @param origin where the record was first read
 * @param group consumer group that dead-lettered it
 * @param listener queue that dead-lettered it
 * @param lane lane of the record, by the rules of the requested queue
 * @param reason why it was dead-lettered
 * @param attempts number of attempts
 * @param mergeCount how often it was merged and dead-lettered again
 * @param kind the exception class under which it is counted
 * @param exception error of the last attempt
 * @param traceId trace id of the record
 * @param key the key
 * @param keyEncoding {@code base64} if the key is not text
 * @param headers the headers in their order
 * @param headersOmitted number of headers that are not shown, because there are too many
 * @param payload the value
 * @param encoding {@code base64} if the value is not text
 * @param payloadSize size of the value in bytes, -1 for a null value
 * @param truncated whether only the first part of the value is shown
 * @param masked whether something is hidden
 * @param verbatim whether the payload is the whole value as text, so that an edit can
 * start from it
 * @param rootCause the last exception of the stack trace, or {@code null} if it is
 * unknown
 * @param outcome what has become of the record; {@code null} in a list
 * @param decoded key and payload as the deserializers read them, or {@code null}
 */
public record LetterDetail(String topic, String dlq, Instant timestamp, boolean resolved, Origin origin,
		@Nullable String group, @Nullable String listener, String lane, @Nullable String reason, int attempts,
		int mergeCount, String kind, @Nullable Thrown exception, @Nullable String traceId, @Nullable String key,
		@Nullable String keyEncoding, List<HeaderDetail> headers, int headersOmitted, @Nullable String payload,
		@Nullable String encoding, int payloadSize, boolean truncated, boolean masked, boolean verbatim,
		@Nullable Thrown rootCause, @Nullable RecordOutcome outcome, @Nullable DecodedContent decoded) {

	/**
	 * Origin of the record, according to its headers.
	 *
	 * @param topic source topic
	 * @param partition source partition
	 * @param offset source offset
	 * @param timestamp timestamp of the source record
	 */
	public record Origin(@Nullable String topic, @Nullable Integer partition, @Nullable Long offset,
			@Nullable Instant timestamp) {

	}

	/**
	 * Error of an attempt.
	 *
	 * @param type class of the exception
	 * @param cause class of its cause
	 * @param message message of the exception
	 */
	public record Thrown(@Nullable String type, @Nullable String cause, @Nullable String message) {

	}

	/**
	 * A header.
	 *
	 * @param name name of the header
	 * @param value value of the header
	 * @param encoding {@code base64} if the value is not text
	 * @param added whether its name is one of this library or of Spring Kafka
	 */
	public record HeaderDetail(String name, @Nullable String value, @Nullable String encoding, boolean added) {

	}

}
