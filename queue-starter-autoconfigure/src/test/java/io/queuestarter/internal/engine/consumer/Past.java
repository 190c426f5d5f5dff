package io.queuestarter.internal.engine.consumer;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * What one process of the simulation owned before and may remember: what it knows is
 * still true if the broker holds what it committed last.
 */
final class Past {

	private final Map<TopicPartition, Ownership> ownerships = new HashMap<>();

	private final Map<TopicPartition, Set<OffsetAndMetadata>> commits = new HashMap<>();

	private final boolean isOrdered;

	/** An ordered queue goes by the commit alone. */
	Past(boolean isOrdered) {
		this.isOrdered = isOrdered;
	}

	/** One of which the queue never knew what is committed tells nothing new. */
	void add(Ownership ownership) {
		if (!ownership.told || this.isOrdered) {
			return;
		}
		this.ownerships.put(ownership.log.partition, ownership);
		this.commits.put(ownership.log.partition, Set.copyOf(ownership.held));
	}

	@Nullable Ownership of(TopicPartition partition, OffsetAndMetadata committed) {
		return this.commits.getOrDefault(partition, Set.of()).contains(committed) ? this.ownerships.get(partition)
				: null;
	}

}
