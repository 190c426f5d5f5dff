package io.queuestarter.internal.engine.waiting;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Topics to which the records of one lane can move.
 *
 * @param sideTopics side and schedule topics of the queue
 * @param deadLetterTopic name of the dead-letter topic, or {@code null} for none;
 * {@code {topic}} stands for the source topic
 */
public record Routes(SideTopics sideTopics, @Nullable String deadLetterTopic) {

	/**
	 * Destination of a dead-lettered record.
	 * @param delivery the record
	 * @return the dead-letter topic, or {@code null} if there is none
	 */
	public @Nullable Destination deadLetter(Delivery delivery) {
		return (this.deadLetterTopic != null) ? new Destination(Destination.Kind.DEAD_LETTER,
				this.deadLetterTopic.replace("{topic}", delivery.source().topic())) : null;
	}

	/**
	 * Destination of a record that waits for a time.
	 * @param delivery the record
	 * @param dueNanos when it is due, in {@link TimeSource#nanoTime()}
	 * @return the schedule topic, or {@code null} if the queue has none
	 */
	public @Nullable Destination schedule(Delivery delivery, long dueNanos) {
		return this.sideTopics.exist() ? new Destination(Destination.Kind.SCHEDULED,
				this.sideTopics.scheduled(delivery.source().topic()), null, dueNanos) : null;
	}

	/**
	 * Destination from which the owner of a record's source partition runs it.
	 * @param delivery a record that is not in a side topic, or it would go round and
	 * round
	 * @return its side partition, or {@code null} if that cannot be used
	 */
	public @Nullable Destination side(Delivery delivery) {
		TopicPartition source = delivery.source();
		int partitions = this.sideTopics.partitions(source.topic());
		return (partitions > 0) ? new Destination(Destination.Kind.SIDE, this.sideTopics.nameFor(source.topic()),
				Math.floorMod(source.partition(), partitions), 0) : null;
	}

	/**
	 * Destination of a record with a long retry delay. In the side topic, operators can
	 * still act on it. The schedule topic serves until that is found.
	 * @param delivery the record
	 * @param dueNanos end of its delay
	 * @return {@code null} if neither can be read
	 */
	public @Nullable Destination delayed(Delivery delivery, long dueNanos) {
		Destination side = side(delivery);
		Destination destination = (side != null) ? side : schedule(delivery, dueNanos);
		return (destination != null && !this.sideTopics.isDenied(destination.topic())) ? destination : null;
	}

}
