package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.base.context.CurrentContext;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.spring.send.LaneHeaders;
import io.queuestarter.internal.spring.send.RecordSerializers;

/**
 * Implements {@code QueueOutbox}: adds the headers to a record, serializes it, checks its
 * size and passes it to the store. This happens on the caller's thread, because only that
 * thread knows the lane, zone and trace. Each record gets a random id, by which an inbox
 * recognizes it if it is sent twice. <em>Thread-safe.</em>
 *
 * @param propagates whether the records of a handler inherit its lane and zone
 * @param tracing adds the headers of the current trace
 * @param maxRecordBytes size of the largest record that the producer accepts
 */
public record Outbox(OutboxStore store, RecordSerializers serializers, LaneHeaders lanes, boolean propagates,
		Consumer<ProducerRecord<?, ?>> tracing, long maxRecordBytes) implements QueueOutbox {

	private static final Pattern TOPIC = Pattern.compile("(?!\\.{1,2}$)[a-zA-Z0-9._-]{1,249}");

	/** At most this many bytes are added by Kafka to a record in a batch of its own. */
	private static final int RECORD_OVERHEAD = 100;

	/** At most this many bytes are added by Kafka to a header. */
	private static final int HEADER_OVERHEAD = 10;

	@Override
	public QueueOutbox.Draft to(String topic) {
		if (!TOPIC.matcher(Objects.requireNonNull(topic, "'topic' must not be null")).matches()) {
			throw new IllegalArgumentException("'" + Text.printable(topic)
					+ "' is no topic name; use up to 249 letters, digits, '.', '_' and '-'");
		}
		return new OutboxDraft(this, topic, null, null, null, List.of());
	}

	void send(OutboxDraft draft, @Nullable Object payload) {
		Headers headers = headersOf(draft);
		headers.remove(IdentityRule.OUTBOX_ID)
			.add(IdentityRule.OUTBOX_ID, UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
		ProducerRecord<byte[], byte[]> record = this.serializers.serialize(draft.topic(), headers, draft.key(),
				payload);
		this.tracing.accept(record);
		long size = sizeOf(record);
		if (size > this.maxRecordBytes) {
			throw new IllegalArgumentException("The record for '" + draft.topic() + "' has " + size
					+ " bytes, but the producer accepts " + this.maxRecordBytes
					+ ". Send less, or raise the producer's max.request.size and the topic's max.message.bytes");
		}
		this.store.add(record, (draft.name() != null) ? nameOf(draft, headers) : null, draft.due());
	}

	boolean cancel(OutboxDraft draft) {
		return this.store.cancel(nameOf(draft, headersOf(draft)));
	}

	private Headers headersOf(OutboxDraft draft) {
		Headers headers = new RecordHeaders(draft.headers());
		QueueContext current = CurrentContext.get();
		if (current != null && this.propagates) {
			current.copyTo(headers);
		}
		return headers;
	}

	private OutboxStore.Name nameOf(OutboxDraft draft, Headers headers) {
		String name = draft.name();
		if (name == null) {
			throw new IllegalStateException("Only a named record can be cancelled; call name(...) first");
		}
		return new OutboxStore.Name(draft.topic(), this.lanes.laneOf(draft.topic(), headers), name);
	}

	static long sizeOf(ProducerRecord<byte[], byte[]> record) {
		long size = RECORD_OVERHEAD + lengthOf(record.key()) + lengthOf(record.value());
		for (Header header : record.headers()) {
			size += HEADER_OVERHEAD + lengthOf(header.key().getBytes(StandardCharsets.UTF_8))
					+ lengthOf(header.value());
		}
		return size;
	}

	private static long lengthOf(byte @Nullable [] bytes) {
		return (bytes != null) ? bytes.length : 0;
	}

}
