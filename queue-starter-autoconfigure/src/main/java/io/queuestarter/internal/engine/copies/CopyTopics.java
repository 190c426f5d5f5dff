package io.queuestarter.internal.engine.copies;

/**
 * Checks and creates the topics that a queue writes to.
 */
@FunctionalInterface
public interface CopyTopics {

	/** Checks nothing; for queues that run without a broker. */
	CopyTopics NONE = (source, topic, kind) -> {
	};

	/**
	 * Checks that a topic exists, or creates it. May block until the broker responds.
	 * @param source source topic of the record to write
	 * @throws Exception if the topic does not exist and was not created, or is compacted;
	 * the message contains the cause and the fix
	 */
	void ensure(String source, String topic, Destination.Kind kind) throws Exception;

	/**
	 * Whether a topic has changed so that it must be checked again. May block briefly.
	 */
	default boolean hasChanged(String topic) {
		return false;
	}

}
