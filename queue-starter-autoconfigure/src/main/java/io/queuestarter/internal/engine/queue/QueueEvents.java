package io.queuestarter.internal.engine.queue;

import java.util.List;

import io.queuestarter.internal.engine.admission.LetterTurn;
import io.queuestarter.internal.engine.consumer.host.StartEvents;

/**
 * Callbacks from the engine of a queue to the control layer, which checks its topics and
 * reads its commands in the background. <em>Called on any thread; must not block</em>,
 * except {@link #copiesToSkip} and {@link #skipMergedCopies}.
 */
public interface QueueEvents extends StartEvents {

	/**
	 * The queue starts or was assigned partitions, so it may have new topics. The control
	 * layer then reads the commands and checks the topics at once.
	 */
	default void topicsChanged() {
	}

	/**
	 * A topic that matches the queue's pattern has delivered its first record that is
	 * meant for this queue. That proves it to be a real source, so the control layer can
	 * create its side and dead-letter topics.
	 */
	default void firstRecordOf(String source) {
	}

	/**
	 * The turn of merged letters has come. The control layer checks whether they are
	 * superseded, and tells their holder.
	 */
	default void checkLetters(List<LetterTurn> turns) {
	}

}
