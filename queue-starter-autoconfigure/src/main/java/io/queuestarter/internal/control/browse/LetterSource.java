package io.queuestarter.internal.control.browse;

import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The dead letters of a queue. Other queues may write to the same topics.
 *
 * @param access how the queue reads
 * @param topics the dead-letter topics
 * @param group consumer group of the queue
 * @param queue id of the queue
 * @param consumes tells its source topics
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
	 * Whether a record is a dead letter of this queue. It stays one if either the queue's
	 * id or its topics change. A letter that names no group belongs to each queue that
	 * uses its topic.
	 * @param letter a record of one of the topics
	 * @return {@code false} for letters of other queues, and for {@link ResolvedNotes}
	 */
	public boolean owns(DeadLetter letter) {
		String writer = letter.group();
		return writer == null
				|| (writer.equals(this.group) && (this.queue.equals(letter.listener()) || !isFromElsewhere(letter)));
	}

	/**
	 * Whether no other queue may need a record.
	 * @param letter a record of one of the topics
	 * @return {@code true} if it can be deleted together with all records before it
	 */
	public boolean mayDelete(DeadLetter letter) {
		return (letter.group() != null) ? (owns(letter) || ResolvedNotes.isNote(letter)) : !isFromElsewhere(letter);
	}

	/**
	 * Narrows the topics.
	 * @param some the topics to keep
	 * @return the queue's letters in these
	 */
	public LetterSource only(Collection<String> some) {
		return new LetterSource(this.access, OrderedCopy.of(some), this.group, this.queue, this.consumes);
	}

	private boolean isFromElsewhere(DeadLetter letter) {
		String origin = letter.originTopic();
		return origin != null && !this.consumes.test(origin);
	}

}
