package io.queuestarter.internal.view.search;

import java.time.Instant;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A record that a search has found, in its source topic or as a copy in another topic.
 *
 * @param foundAt position at which the record or its copy was found, such as {@code
 * trips-dlq-0@7}
 * @param origin position of the record in its source topic
 * @param isFromOtherTopic whether the origin is in a deleted topic with the same name, or
 * in a topic of another cluster
 * @param id the record's id as its handler sees it
 * @param status what has become of the record
 * @param excerpts provides what is shown of its content
 */
public record Hit(String foundAt, Origin origin, boolean isFromOtherTopic, String id, RecordStatus status,
		Supplier<Excerpts> excerpts) {

	/**
	 * Excerpts are created on demand, because most hits are never shown. For a record
	 * above this size they are created at once, so that the hit does not keep the record
	 * in memory.
	 */
	private static final int MAX_KEPT_BYTES = 16 * 1024;

	/**
	 * Describes a record or its copy.
	 * @param topicId short id that its source topic has now
	 */
	static Hit of(ConsumerRecord<byte[], byte[]> record, TopicRole role, String topicId, Queue queue,
			RecordStatus status, Function<ConsumerRecord<byte[], byte[]>, Excerpts> toExcerpts) {

		Supplier<Excerpts> excerpts = (RangeMemory.sizeOf(record) > MAX_KEPT_BYTES)
				? SingletonSupplier.of(toExcerpts.apply(record))::obtain : () -> toExcerpts.apply(record);
		Origin origin = Objects.requireNonNullElseGet(role.copiedFrom(record),
				() -> Origin.at(record).withTopicId(topicId));
		return new Hit(Origin.positionOf(record), origin, origin.isFromOtherTopicThan(topicId),
				idOf(record, role, queue), status, excerpts);
	}

	/** Its origin, such as {@code trips-0@1042}. */
	public String position() {
		return this.origin.topic() + "-" + this.origin.partition() + "@" + this.origin.offset();
	}

	/**
	 * A unique name among the hits: the position, plus the topic's id if the record is
	 * from another topic with the same name.
	 */
	String name() {
		return position() + (this.isFromOtherTopic ? " of " + this.origin.topicId() : "");
	}

	/** The record's timestamp in its source topic. */
	public Instant timestamp() {
		return Instant.ofEpochMilli(this.origin.timestamp());
	}

	static String idOf(ConsumerRecord<byte[], byte[]> record, TopicRole role, Queue queue) {
		return queue.identities(queue.settings().lanes().rules().of(record.headers()).lane()).of(record, role);
	}

	/**
	 * What is shown of a record.
	 *
	 * @param key the beginning of its key
	 * @param payload the beginning of its payload
	 * @param decoded both as the deserializers read them, or {@code null}
	 */
	public record Excerpts(@Nullable String key, @Nullable String payload, @Nullable DecodedContent decoded) {
	}

}
