package io.queuestarter.internal.control.jobs.model;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.Origin;

/**
 * Changes to a dead letter for a replay. The original stays unchanged in its topic.
 *
 * @param value the new value, or {@code null} to keep it
 * @param headers new header values by name; {@code null} removes a header
 */
public record Edit(byte @Nullable [] value, Map<String, @Nullable String> headers) {

	/**
	 * Header of an edited record. Contains the position of the original as text,
	 * {@code topic-partition@offset}.
	 */
	public static final String EDITED_FROM = "kafka_queue-edited-from";

	/** Names of the changed parts. */
	List<String> parts() {
		List<String> parts = new ArrayList<>();
		if (this.value != null) {
			parts.add("value");
		}
		this.headers.keySet().forEach((name) -> parts.add("header " + name));
		return parts;
	}

	public ConsumerRecord<byte[], byte[]> apply(ConsumerRecord<byte[], byte[]> letter) {
		Headers changed = new RecordHeaders(letter.headers());
		this.headers.forEach((name, text) -> {
			// The line "a:b" has set header "a", unless it is the name of a header.
			boolean isName = letter.headers().lastHeader(name + ":" + text) != null;
			changed.remove(isName ? name + ":" + text : name);
			if (text != null && !isName) {
				changed.add(name, text.getBytes(StandardCharsets.UTF_8));
			}
		});
		if (this.value != null) {
			// This header marks a letter that was too large and was stored without its
			// value. It no longer applies, because the edit supplies a value.
			changed.remove(DeadLetterHeaders.DROPPED_BYTES);
		}
		changed.remove(EDITED_FROM);
		changed.add(EDITED_FROM, Origin.positionOf(letter).getBytes(StandardCharsets.UTF_8));
		byte[] newValue = (this.value != null) ? this.value : letter.value();
		return new ConsumerRecord<>(letter.topic(), letter.partition(), letter.offset(), letter.timestamp(),
				letter.timestampType(), letter.serializedKeySize(), (newValue != null) ? newValue.length : -1,
				letter.key(), newValue, changed, letter.leaderEpoch());
	}

}
