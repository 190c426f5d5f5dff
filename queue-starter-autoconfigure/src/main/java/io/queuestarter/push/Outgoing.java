package io.queuestarter.push;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.KafkaUtils;

import io.queuestarter.QueueContext;
import io.queuestarter.setting.PushFormat;

/**
 * Turns the headers of a record into those of a request.
 *
 * @param format how the record is sent
 * @param contentType type of values whose record does not name one
 * @param forwarded names of record headers that are sent
 */
public record Outgoing(PushFormat format, String contentType, List<String> forwarded) {

	private static final String EVENT = "ce_";

	private static final String CONTENT_TYPE = "content-type";

	Map<String, String> headersOf(ConsumerRecord<byte[], byte[]> record, QueueContext context) {
		Map<String, String> headers = new LinkedHashMap<>();
		headers.put(CONTENT_TYPE, this.contentType);
		if (this.format == PushFormat.CLOUD_EVENT) {
			headers.put("ce-specversion", "1.0");
			headers.put("ce-id", context.id());
			headers.put("ce-source", "kafka:" + record.topic());
			headers.put("ce-type", "kafka.record");
			headers.put("ce-time", Instant.ofEpochMilli(Math.max(0, record.timestamp())).toString());
		}
		headers.put("kafka-topic", record.topic());
		headers.put("kafka-partition", Integer.toString(record.partition()));
		headers.put("kafka-offset", Long.toString(record.offset()));
		headers.put("kafka-consumergroup", KafkaUtils.getConsumerGroupId());
		headers.put("kafka-attemptcount", Integer.toString(context.attempt()));
		headers.put("kafka-retrycount", Integer.toString(context.attempt() - 1));
		if (record.key() != null) {
			headers.put("kafka-key-bin", Base64.getEncoder().encodeToString(record.key()));
		}
		Headers lane = new RecordHeaders();
		context.copyTo(lane);
		lane.forEach((header) -> headers.put(header.key(), encode(header.value())));
		for (Header header : record.headers()) {
			String name = nameOf(header.key());
			if (name != null && header.value() != null) {
				headers.put(name, name.equals(CONTENT_TYPE) ? plain(header.value()) : encode(header.value()));
			}
		}
		return headers;
	}

	/** Name of the request header, or null if the record header is not sent. */
	private @Nullable String nameOf(String name) {
		if (name.equalsIgnoreCase(CONTENT_TYPE)) {
			return CONTENT_TYPE;
		}
		if (this.format == PushFormat.CLOUD_EVENT && name.startsWith(EVENT)) {
			return name.matches("ce_[a-z0-9]{1,20}") ? "ce-" + name.substring(EVENT.length()) : null;
		}
		return this.forwarded.stream().filter(name::equalsIgnoreCase).findFirst().orElse(null);
	}

	/** Without characters that could end the header. */
	private static String plain(byte[] value) {
		return new String(value, StandardCharsets.US_ASCII).replaceAll("[^ -~]", "");
	}

	/**
	 * As CloudEvents do: UTF-8, with spaces, quotes and control characters in percent.
	 */
	static String encode(byte[] value) {
		StringBuilder text = new StringBuilder(value.length);
		for (byte part : value) {
			if (part > ' ' && part < 0x7f && part != '"' && part != '%') {
				text.append((char) part);
			}
			else {
				text.append('%').append(String.format("%02X", part));
			}
		}
		return text.toString();
	}

}
