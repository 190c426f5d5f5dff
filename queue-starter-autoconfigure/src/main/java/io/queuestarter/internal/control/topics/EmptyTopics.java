package io.queuestarter.internal.control.topics;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;

/**
 * Caches which topics of a cluster have no records, for all queues of an instance. Many
 * queues may read one source, and each of them checks the side topics of all others when
 * it searches for its own former topics. An answer is never refreshed;
 * {@link TopicCatalog} replaces this object after a few seconds. <em>Thread-safe.</em>
 */
final class EmptyTopics {

	private final KafkaCluster cluster;

	@GuardedBy("this")
	private final Map<String, Boolean> isEmpty = new HashMap<>();

	EmptyTopics(KafkaCluster cluster) {
		this.cluster = cluster;
	}

	/**
	 * Returns which of the given topics are empty. The broker is asked only once for each
	 * topic. A topic whose offsets are unknown does not count as empty.
	 */
	synchronized List<String> among(Collection<String> topics) {
		Map<String, Boolean> known = this.isEmpty;
		List<String> unknown = topics.stream().filter((topic) -> !known.containsKey(topic)).toList();
		if (!unknown.isEmpty()) {
			Set<String> empty = findEmpty(unknown);
			unknown.forEach((topic) -> known.put(topic, empty.contains(topic)));
		}
		return topics.stream().filter((topic) -> known.getOrDefault(topic, false)).toList();
	}

	/**
	 * A topic is empty if the start offset equals the end offset in all its partitions.
	 */
	private Set<String> findEmpty(List<String> names) {
		TopicAdmin admin = this.cluster.topics().withDenialBackoff();
		List<TopicState> topics = admin.readable(names);
		List<TopicPartition> partitions = TopicState.visiblePartitionsOf(topics);
		Map<TopicPartition, LogSpan> spans = admin.knownSpans(partitions, IsolationLevel.READ_UNCOMMITTED);
		spans.values().removeIf((span) -> span.size() > 0);
		return topics.stream()
			.filter((topic) -> spans.keySet().containsAll(topic.partitions()))
			.map(TopicState::name)
			.collect(Collectors.toSet());
	}

}
