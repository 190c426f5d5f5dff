package io.queuestarter.internal.engine.waiting;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Chooses the topic, and for a side topic the partition, to which a record of one lane is
 * copied when it moves or is dead-lettered.
 *
 * @param sideTopics side and schedule topics of the queue
 * @param deadLetterTopic name of the dead-letter topic, or {@code null} for none;
 * {@code {topic}} stands for the source topic
 */
public record Routes(SideTopics sideTopics, @Nullable String deadLetterTopic) {

	/** The dead-letter topic of a record, or {@code null} if there is none. */
	public @Nullable Destination deadLetter(Delivery delivery) {
		return (this.deadLetterTopic != null) ? new Destination(Destination.Kind.DEAD_LETTER,
				this.deadLetterTopic.replace("{topic}", delivery.source().topic())) : null;
	}

	/**
	 * The schedule topic of a record, or {@code null} if the queue has none.
	 * @param dueNanos when the record is due, in {@link TimeSource#nanoTime()}
	 */
	public @Nullable Destination schedule(Delivery delivery, long dueNanos) {
		return this.sideTopics.areConfigured() ? new Destination(Destination.Kind.SCHEDULED,
				this.sideTopics.scheduled(delivery.source().topic()), null, dueNanos) : null;
	}

	/**
	 * The side partition of a record, which the owner of its source partition reads. For
	 * a record in a side topic, that is usually the partition that it is in, so the
	 * caller must not copy it there in an endless loop.
	 * @return {@code null} if the side topic is not known to exist, or may not be read
	 */
	public @Nullable Destination side(Delivery delivery) {
		TopicPartition source = delivery.source();
		int partitions = this.sideTopics.partitions(source.topic());
		return (partitions > 0) ? new Destination(Destination.Kind.SIDE, this.sideTopics.nameFor(source.topic()),
				Math.floorMod(source.partition(), partitions), 0) : null;
	}

	/**
	 * Destination of a record with a long retry delay. The side topic is preferred,
	 * because operators can still act on the record there. The schedule topic is used
	 * until the side topic is known to exist.
	 * @param dueNanos end of the delay
	 * @return {@code null} if neither topic can be read
	 */
	public @Nullable Destination delayed(Delivery delivery, long dueNanos) {
		Destination side = side(delivery);
		Destination destination = (side != null) ? side : schedule(delivery, dueNanos);
		return (destination != null && !this.sideTopics.isDenied(destination.topic())) ? destination : null;
	}

}
