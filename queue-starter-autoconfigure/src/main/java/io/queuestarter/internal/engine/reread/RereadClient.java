package io.queuestarter.internal.engine.reread;

import java.util.Collection;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A mechanism that leaves records in the log, and gets them back from the
 * {@link Rereader}. To add one, implement this interface and a {@link Pass}, and list it
 * in {@code ConsumerWiring}. <em>Consumer thread only.</em>
 */
public interface RereadClient {

	/** What waits while the log cannot be read, for a finding: "dropped records". */
	String subject();

	/**
	 * The partitions in which it has left records, even if it wants none of them now. It
	 * is called once before each poll, so an empty answer must be cheap.
	 */
	Collection<TopicPartition> partitionsToRead();

	/**
	 * Begins the client's turn in a partition, which may be one of another client.
	 * @return null if it wants no record of that partition now
	 */
	@Nullable Pass nextPass(TopicPartition partition);

	/**
	 * Whether it reads long spans without a seek. Other clients get small fetches,
	 * because each seek discards what was fetched ahead.
	 */
	default boolean needsLargeFetches() {
		return false;
	}

}
