package io.queuestarter.internal.control.browse.scan;

import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Says where the dead letters of a queue are, and which records there belong to the
 * queue, because other queues may write to the same topics.
 *
 * @param access cluster and isolation level of the queue
 * @param topics the dead-letter topics
 * @param group consumer group of the queue
 * @param queue id of the queue
 * @param consumes whether a topic is a source of the queue
 */
public record LetterSource(ReadAccess access, Set<String> topics, String group, String queue,
		Predicate<String> consumes) {

	public static LetterSource of(Queue queue) {
		return new LetterSource(ReadAccess.of(queue), queue.topics().deadLetters(), queue.group(), queue.id(),
				queue.topics()::consumes);
	}

	public KafkaCluster cluster() {
		return this.access.cluster();
	}

	/**
	 * Whether a record is a dead letter of this queue. Besides the group, either the
	 * queue id or the source topic must match, so a queue keeps its letters if one of the
	 * two changes. A letter that names no group belongs to every queue that uses its
	 * topic.
	 * @return {@code false} for letters of other queues, and for {@code ResolvedNotes},
	 * the records in which jobs list resolved offsets
	 */
	public boolean owns(DeadLetter letter) {
		String writer = letter.group();
		return writer == null
				|| (writer.equals(this.group) && (this.queue.equals(letter.listener()) || !isFromElsewhere(letter)));
	}

	/**
	 * Whether a purge may delete a record, together with all records before it. A letter
	 * that names no group may belong to any program.
	 */
	public boolean mayDelete(DeadLetter letter) {
		return letter.group() != null && (owns(letter) || letter.isNote());
	}

	/** Returns a copy that is limited to the given topics. */
	public LetterSource only(Collection<String> topics) {
		return new LetterSource(this.access, OrderedCopy.of(topics), this.group, this.queue, this.consumes);
	}

	private boolean isFromElsewhere(DeadLetter letter) {
		String origin = letter.originTopic();
		return origin != null && !this.consumes.test(origin);
	}

}
