package io.queuestarter.internal.control.topics;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Knowledge that all queues of an instance share: which topics exist, who wrote their
 * records, and which topics and circuit breakers the other queues use. Answers of the
 * broker are cached, so that a hundred queues send no more requests than one queue.
 * <em>Thread-safe.</em>
 */
public final class TopicCatalog {

	private static final long LISTING_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(5);

	private final List<Queue> queues = new CopyOnWriteArrayList<>();

	private final Map<KafkaCluster, Listing> listings = new ConcurrentHashMap<>();

	/**
	 * By the identity of the topic. A sample never expires, because the writers of a
	 * topic are assumed not to change.
	 */
	private final Map<String, TopicSample> samples = new ConcurrentHashMap<>();

	public void add(Queue queue) {
		this.queues.add(queue);
	}

	public void remove(Queue queue) {
		this.queues.remove(queue);
	}

	/** Names of the circuit breakers that the queues use. */
	public Set<String> breakers() {
		return this.queues.stream()
			.flatMap((queue) -> queue.figures().circuitStates().stream())
			.map(CircuitState::name)
			.collect(Collectors.toSet());
	}

	/**
	 * Returns a test for whether any queue of a group on this instance consumes a topic
	 * or writes to it.
	 */
	Predicate<String> usedBy(KafkaCluster cluster, String group) {
		List<Queue> own = queuesOf(cluster, group).toList();
		Set<String> targets = own.stream()
			.flatMap((queue) -> queue.topics().targets().stream())
			.map(TargetTopic::name)
			.collect(Collectors.toSet());
		return (topic) -> targets.contains(topic) || own.stream().anyMatch((queue) -> queue.topics().consumes(topic));
	}

	/** Whether a queue of a group on this instance runs the copies in a topic. */
	boolean isRead(KafkaCluster cluster, String group, String topic) {
		return queuesOf(cluster, group).anyMatch((queue) -> queue.topics().sideTopics().isRead(topic));
	}

	private Stream<Queue> queuesOf(KafkaCluster cluster, String group) {
		return this.queues.stream()
			.filter((queue) -> queue.group().equals(group) && queue.cluster().address().equals(cluster.address()));
	}

	/** Topics that the application may see. May block. */
	NavigableSet<String> names(KafkaCluster cluster) {
		return listing(cluster).names();
	}

	/** Returns which of the given topics had no records a few seconds ago. May block. */
	List<String> emptyAmong(KafkaCluster cluster, Collection<String> topics) {
		return listing(cluster).empty().among(topics);
	}

	private Listing listing(KafkaCluster cluster) {
		Listing last = this.listings.get(cluster);
		if (last == null || cluster.time().nanoTime() - last.nanos() > LISTING_MAX_AGE_NANOS) {
			last = new Listing(new TreeSet<>(cluster.topics().names()), new EmptyTopics(cluster),
					cluster.time().nanoTime());
			this.listings.put(cluster, last);
		}
		return last;
	}

	/**
	 * Who wrote the first and last records of a topic, or nothing if the topic is empty.
	 * May block.
	 */
	Optional<TopicSample> sample(KafkaCluster cluster, TopicState topic) {
		TopicSample sample = this.samples.get(topic.identity());
		List<TopicPartition> filled = (sample != null) ? List.of() : List.copyOf(ends(cluster, topic).keySet());
		if (!filled.isEmpty()) {
			sample = TopicSample.read(cluster, filled);
			this.samples.put(topic.identity(), sample);
		}
		return Optional.ofNullable(sample);
	}

	/** End offsets of the partitions that hold records. Blocks. */
	static Map<TopicPartition, Long> ends(KafkaCluster cluster, TopicState topic) {
		Map<TopicPartition, Long> ends = new HashMap<>();
		cluster.topics().spans(topic.partitions()).forEach((partition, span) -> {
			if (span.size() > 0) {
				ends.put(partition, span.end());
			}
		});
		return ends;
	}

	private record Listing(NavigableSet<String> names, EmptyTopics empty, long nanos) {
	}

}
