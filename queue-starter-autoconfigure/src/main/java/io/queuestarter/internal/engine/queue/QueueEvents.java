package io.queuestarter.internal.engine.queue;

/**
 * What a queue tells its control. <em>Called on any thread; must not block.</em>
 */
public interface QueueEvents {

	/** The queue starts or was assigned partitions, so it may have new topics. */
	default void topicsChanged() {
	}

	/** A source topic has had its first record. */
	default void firstRecordOf(String source) {
	}

}
