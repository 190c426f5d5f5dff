package io.queuestarter.internal.control.commands;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.commands.CommandMetadata.Source;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Decides on which partition a command of an operator is stored, as commit metadata. Lag
 * monitors compare each commit with the end of its partition. So the side topic is
 * preferred to the source topic, because it does not grow while the queue is stopped.
 *
 * @param queue id of the queue
 * @param consumes whether a topic is a source of the queue
 * @param partitionOfTarget returns the partition that the target of a command names; for
 * a target such as a lane, any source partition, or {@code null} if none is known
 */
record CommandPartitions(String queue, Predicate<String> consumes, SideTopics sideTopics,
		Function<String, @Nullable TopicPartition> partitionOfTarget, Supplier<KafkaCluster> cluster) {

	/** How many partitions of each topic are tried if their commit metadata is full. */
	private static final int MAX_PARTITIONS = 8;

	/**
	 * Whether stored metadata belongs to this queue, and not to another queue of the
	 * group. Either the id or the source topic must match, so a queue keeps its commands
	 * if one of the two changes. Queues of one group never share a source.
	 */
	boolean owns(TopicPartition partition, CommandMetadata metadata) {
		Source source = metadata.source();
		return this.queue.equals(metadata.queue())
				|| this.consumes.test((source != null) ? source.topic() : sourceOf(partition.topic()));
	}

	/** Whether a commit is on a source topic, and not on a side topic. */
	boolean isOnSource(TopicPartition partition, CommandMetadata metadata) {
		Source source = metadata.source();
		return partition.topic().equals((source != null) ? source.topic() : sourceOf(partition.topic()));
	}

	private String sourceOf(String topic) {
		return this.sideTopics.role(topic).source();
	}

	/**
	 * The name and current identity of the source topic to which a topic of the queue
	 * belongs. Waits for the broker.
	 */
	Source source(String topic) {
		String name = sourceOf(topic);
		return new Source(name, this.cluster.get().topics().withDenialBackoff().state(name).identity());
	}

	/**
	 * The partitions on which a command may be stored, in order of preference; never
	 * empty. For the target {@code trips-2}, these are partitions 2, 3 and so on of the
	 * side topic, and then those of {@code trips}. Waits for the broker.
	 */
	List<TopicPartition> candidates(String target) {
		return MissingTopic.partitionOf(target).map(List::of).orElseGet(() -> candidatesOfCommand(target));
	}

	private List<TopicPartition> candidatesOfCommand(String target) {
		TopicPartition targetPartition = this.partitionOfTarget.apply(target);
		if (targetPartition == null) {
			throw new QueueException("The queue has no topic yet", null);
		}
		String topic = targetPartition.topic();
		List<String> topics = (this.sideTopics.areConfigured() && this.consumes.test(topic))
				? List.of(this.sideTopics.nameFor(topic), topic) : List.of(topic);
		Map<String, TopicState> states = this.cluster.get().topics().withDenialBackoff().states(topics);
		Stream<TopicPartition> usable = topics.stream()
			.map((name) -> Objects.requireNonNull(states.get(name)))
			.filter((state) -> state.allows(AclOperation.READ))
			.flatMap((state) -> partitions(state, targetPartition.partition()));
		return Stream.concat(usable, Stream.of(targetPartition)).distinct().toList();
	}

	private static Stream<TopicPartition> partitions(TopicState topic, int first) {
		int count = topic.partitions().size();
		return IntStream.range(0, Math.min(count, MAX_PARTITIONS))
			.mapToObj((step) -> new TopicPartition(topic.name(), (first + step) % count));
	}

	/** Whether a partition exists. Waits for the broker. */
	boolean exists(TopicPartition partition) {
		return this.cluster.get()
			.topics()
			.withDenialBackoff()
			.state(partition.topic())
			.partitions()
			.contains(partition);
	}

}
