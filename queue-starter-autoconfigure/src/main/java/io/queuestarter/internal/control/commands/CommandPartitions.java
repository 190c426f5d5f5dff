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
 * Decides which partition's commit stores a command. Lag monitors compare each commit
 * with the end of its partition. So the side topic comes first: only the queue writes to
 * it.
 *
 * @param queue id of the queue
 * @param consumes whether a topic is a source of the queue
 * @param sideTopics its side topics
 * @param subjects the partition of a target; for other targets any source partition, or
 * {@code null} if none is known
 * @param cluster its cluster
 */
record CommandPartitions(String queue, Predicate<String> consumes, SideTopics sideTopics,
		Function<String, @Nullable TopicPartition> subjects, Supplier<KafkaCluster> cluster) {

	/** Partitions of each topic that are tried if commits are full. */
	private static final int MOST_PARTITIONS = 8;

	/**
	 * Queues of one group share no source. A queue keeps its commands if either its id or
	 * its topics change.
	 */
	boolean owns(TopicPartition place, CommandMetadata sheet) {
		Source source = sheet.source();
		return this.queue.equals(sheet.queue())
				|| this.consumes.test((source != null) ? source.topic() : sourceOf(place.topic()));
	}

	/** Whether a commit is on a topic that other applications write to. */
	boolean isOnSource(TopicPartition place, CommandMetadata sheet) {
		Source source = sheet.source();
		return place.topic().equals((source != null) ? source.topic() : sourceOf(place.topic()));
	}

	private String sourceOf(String topic) {
		return this.sideTopics.role(topic).source();
	}

	/** The source of a topic of the queue, as it is now. Waits for the broker. */
	Source source(String topic) {
		String name = sourceOf(topic);
		return new Source(name, this.cluster.get().topics().quietly().state(name).identity());
	}

	/**
	 * Where a command may be stored, the best place first; never empty. Waits for the
	 * broker.
	 */
	List<TopicPartition> candidates(String target) {
		TopicPartition subject = this.subjects.apply(target);
		if (subject == null) {
			throw new QueueException("The queue has no topic yet", null);
		}
		String topic = subject.topic();
		List<String> topics = (this.sideTopics.exist() && this.consumes.test(topic))
				? List.of(this.sideTopics.nameFor(topic), topic) : List.of(topic);
		Map<String, TopicState> states = this.cluster.get().topics().quietly().states(topics);
		Stream<TopicPartition> usable = topics.stream()
			.map((name) -> Objects.requireNonNull(states.get(name)))
			.filter((state) -> state.allows(AclOperation.READ))
			.flatMap((state) -> partitions(state, subject.partition()));
		return Stream.concat(usable, Stream.of(subject)).distinct().toList();
	}

	private static Stream<TopicPartition> partitions(TopicState topic, int first) {
		int count = topic.partitions().size();
		return IntStream.range(0, Math.min(count, MOST_PARTITIONS))
			.mapToObj((step) -> new TopicPartition(topic.name(), (first + step) % count));
	}

	/** Whether a partition exists. Waits for the broker. */
	boolean exists(TopicPartition place) {
		return this.cluster.get().topics().quietly().state(place.topic()).partitions().contains(place);
	}

}
