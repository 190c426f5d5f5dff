package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.step.PollStep;

/**
 * The topics in which the group had offsets before this consumer joined it. A partition
 * of such a topic that has none was added since, so all its records are new, whatever
 * {@code auto.offset.reset} says. <em>Consumer thread only.</em>
 */
/*
 * The offsets are read before the first poll. Later, they could be those of an instance
 * that has started a new group together with this one, and this consumer would run the
 * old records of its own partitions.
 */
final class ConsumedTopics implements PollStep {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionStarter.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final Consumer<?, ?> consumer;

	private boolean hasAsked;

	/** Null while they are unknown. */
	private @Nullable Set<String> topics;

	/**
	 * Creates the step of a consumer.
	 * @param skipsOldRecords whether a partition without an offset would skip records
	 */
	ConsumedTopics(Consumer<?, ?> consumer, boolean skipsOldRecords) {
		this.consumer = consumer;
		this.hasAsked = !skipsOldRecords;
		this.topics = skipsOldRecords ? null : Set.of();
	}

	@Override
	public void run(long nowNanos) {
		if (this.hasAsked) {
			return;
		}
		try {
			this.topics = read();
			this.hasAsked = true;
		}
		catch (WakeupException ex) {
			// It was meant for the poll.
			this.consumer.wakeup();
		}
		catch (KafkaException ex) {
			this.hasAsked = true;
			LOGGER.debug("The group's offsets are read again when a partition starts without one", ex);
		}
	}

	/**
	 * Keeps the partitions whose topics the group has consumed.
	 * @throws KafkaException if that is unknown, and the broker does not answer
	 */
	List<TopicPartition> among(List<TopicPartition> partitions) {
		if (partitions.isEmpty()) {
			return partitions;
		}
		Set<String> known = (this.topics != null) ? this.topics : read();
		this.topics = known;
		return partitions.stream().filter((partition) -> known.contains(partition.topic())).toList();
	}

	private Set<String> read() {
		Set<String> subscribed = this.consumer.subscription();
		// The topics of a pattern are unknown before the first poll.
		Collection<List<PartitionInfo>> all = subscribed.isEmpty() ? this.consumer.listTopics(TIMEOUT).values()
				: subscribed.stream().map(this::partitionsOf).toList();
		Set<TopicPartition> partitions = all.stream()
			.flatMap(List::stream)
			.map((info) -> new TopicPartition(info.topic(), info.partition()))
			.collect(Collectors.toSet());
		return this.consumer.committed(partitions, TIMEOUT)
			.entrySet()
			.stream()
			.filter((commit) -> commit.getValue() != null)
			.map(Map.Entry::getKey)
			.map(TopicPartition::topic)
			.collect(Collectors.toSet());
	}

	private List<PartitionInfo> partitionsOf(String topic) {
		try {
			return this.consumer.partitionsFor(topic, TIMEOUT);
		}
		catch (TopicAuthorizationException ex) {
			// The poll reports it, and the other topics must start.
			return List.of();
		}
	}

}
