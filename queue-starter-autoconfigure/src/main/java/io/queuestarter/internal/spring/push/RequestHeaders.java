package io.queuestarter.internal.spring.push;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.setting.PushFormat;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Builds the headers of the request that pushes a record to an HTTP or gRPC service:
 * content type, CloudEvents attributes, the record's origin and attempt, and the
 * forwarded record headers.
 *
 * @param format how the record is sent
 * @param contentType type of values whose record does not name one
 * @param forwarded names of record headers that are sent
 * @param group the consumer group as configured
 * @param groupSuffix what an instance that serves only some lanes appends to the group
 */
public record RequestHeaders(PushFormat format, String contentType, List<String> forwarded, String group,
		String groupSuffix) {

	static final String GROUP = "kafka-consumergroup";

	static final String TOPIC = "kafka-topic";

	private static final String CONTENT_TYPE = "content-type";

	private static final String EVENT_PREFIX = "ce_";

	private static final String EVENT_CONTENT_TYPE = "ce_datacontenttype";

	private static final Pattern ATTRIBUTE = Pattern.compile("ce_[a-z0-9]+");

	/** A properties file keeps the quotes around the content type. */
	public RequestHeaders {
		contentType = printable(contentType.getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * The group, percent-encoded if it has characters beyond Latin-1, which the HTTP
	 * client refuses.
	 */
	private String groupForHttp() {
		String name = this.group + this.groupSuffix;
		return name.chars().allMatch((character) -> character <= 0xFF) ? name
				: Protocol.encode(name.getBytes(StandardCharsets.UTF_8));
	}

	/** Returns a thread-safe map that ignores the case of names. */
	Map<String, String> headersOf(ConsumerRecord<byte[], byte[]> record, Attempt attempt, Protocol protocol) {
		Map<String, String> headers = new ConcurrentSkipListMap<>(String.CASE_INSENSITIVE_ORDER);
		String type = contentTypeOf(record);
		headers.put(CONTENT_TYPE, type);
		// In the structured mode of CloudEvents, the value is the whole event, so it
		// needs no ce- headers.
		boolean isBinaryEvent = this.format == PushFormat.CLOUD_EVENT
				&& !StringUtils.startsWithIgnoreCase(type, "application/cloudevents");
		if (isBinaryEvent) {
			addEvent(record, attempt, protocol, headers);
		}
		addOrigin(record, attempt, protocol, headers);
		for (Header header : record.headers()) {
			if (this.forwarded.stream().anyMatch(header.key()::equalsIgnoreCase)) {
				forward(header, QuotedHeaders.isQuotedBySpring(header, record.headers()), protocol, headers);
			}
		}
		// The service must read lane and zone as the queue has, so without quotes.
		Headers lane = new RecordHeaders();
		attempt.copyTo(lane);
		lane.forEach((header) -> forward(header, true, protocol, headers));
		return headers;
	}

	private String contentTypeOf(ConsumerRecord<?, ?> record) {
		String own = "";
		String ofEvent = "";
		for (Header header : record.headers()) {
			if (header.key().equalsIgnoreCase(CONTENT_TYPE)) {
				own = printable(header.value());
			}
			else if (header.key().equals(EVENT_CONTENT_TYPE) && this.format == PushFormat.CLOUD_EVENT) {
				ofEvent = printable(header.value());
			}
		}
		return own.isEmpty() ? (ofEvent.isEmpty() ? this.contentType : ofEvent) : own;
	}

	/** A value without its quotes, and without characters that could end a header. */
	private static String printable(byte @Nullable [] value) {
		return (value != null)
				? new String(QuotedHeaders.unquoted(value), StandardCharsets.US_ASCII).replaceAll("[^ -~]", "").strip()
				: "";
	}

	private static void addEvent(ConsumerRecord<?, ?> record, Attempt attempt, Protocol protocol,
			Map<String, String> headers) {
		headers.put("ce-specversion", "1.0");
		headers.put("ce-id", attempt.id());
		headers.put("ce-source", "kafka:" + record.topic());
		headers.put("ce-type", "kafka.record");
		headers.put("ce-time", Instant.ofEpochMilli(Math.max(0, record.timestamp())).toString());
		for (Header header : record.headers()) {
			if (header.value() != null && ATTRIBUTE.matcher(header.key()).matches()
					&& !header.key().equals(EVENT_CONTENT_TYPE)) {
				String name = "ce-" + header.key().substring(EVENT_PREFIX.length());
				headers.put(name, protocol.isBinary(name) ? protocol.valueOf(name, header.value())
						: Protocol.encode(QuotedHeaders.unquoted(header.value())));
			}
		}
	}

	/**
	 * Adds position, key and counts. For gRPC, attempts count from 0, and only merges and
	 * the retries that the service has caused count as retries. So a service that skips
	 * records above some count loses none because it was unreachable.
	 */
	private void addOrigin(ConsumerRecord<byte[], byte[]> record, Attempt attempt, Protocol protocol,
			Map<String, String> headers) {
		boolean isGrpc = protocol == Protocol.GRPC;
		headers.put(TOPIC, record.topic());
		headers.put("kafka-partition", Integer.toString(record.partition()));
		headers.put("kafka-offset", Long.toString(record.offset()));
		headers.put(GROUP, isGrpc ? this.group : groupForHttp());
		headers.put("kafka-attemptcount", Integer.toString(attempt.attempt() - (isGrpc ? 1 : 0)));
		headers.put("kafka-retrycount", Integer.toString(
				isGrpc ? attempt.delivery().failedAttempts().retries() + attempt.mergeCount() : attempt.attempt() - 1));
		if (record.key() != null) {
			headers.put("kafka-key-bin", Base64.getEncoder().encodeToString(record.key()));
		}
		ConsumerRecord<?, ?> polled = attempt.record();
		// The record was read from a copy, for example in the side topic.
		if (isGrpc && !polled.topic().equals(record.topic())) {
			headers.put("kafka-tracing-info", "physical-topic=" + polled.topic() + ",physical-partition="
					+ polled.partition() + ",physical-offset=" + polled.offset());
		}
	}

	/**
	 * Copies a record header, except for content type, topic and group. The last two
	 * choose the gRPC method, so a record must not replace them.
	 */
	private static void forward(Header header, boolean dropsQuotes, Protocol protocol, Map<String, String> headers) {
		String name = header.key();
		if (header.value() != null && protocol.allows(name)
				&& Stream.of(CONTENT_TYPE, TOPIC, GROUP).noneMatch(name::equalsIgnoreCase)) {
			headers.put(name, protocol.valueOf(name, (dropsQuotes && !protocol.isBinary(name))
					? QuotedHeaders.unquoted(header.value()) : header.value()));
		}
	}

}
