package io.queuestarter.internal.control.topics;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;

/**
 * Finds out which topics of a cluster have no records, for all queues of an instance.
 * Many queues may read one source, and each of them checks the side topics of all others.
 * <em>Thread-safe.</em>
 */
final class EmptyTopics {

	private final KafkaCluster cluster;

	/** Whether each topic that was asked for is known to be empty. */
	@GuardedBy("this")
	private final Map<String, Boolean> answers = new HashMap<>();

	EmptyTopics(KafkaCluster cluster) {
		this.cluster = cluster;
	}

	/**
	 * Returns the empty ones of some topics, and asks the broker once for each. A topic
	 * whose offsets are unknown is not empty.
	 */
	synchronized List<String> among(Collection<String> topics) {
		List<String> unknown = topics.stream().filter((topic) -> !this.answers.containsKey(topic)).toList();
		if (!unknown.isEmpty()) {
			ask(unknown);
		}
		return topics.stream().filter((topic) -> this.answers.getOrDefault(topic, false)).toList();
	}

	@GuardedBy("this")
	private void ask(List<String> names) {
		TopicAdmin admin = this.cluster.topics().quietly();
		Collection<TopicState> topics = admin.states(names).values();
		List<TopicPartition> partitions = topics.stream()
			.filter((topic) -> topic.allows(AclOperation.READ))
			.flatMap((topic) -> topic.partitions().stream())
			.toList();
		Map<TopicPartition, Long> starts = admin.knownOffsets(partitions, OffsetSpec.earliest(),
				IsolationLevel.READ_UNCOMMITTED);
		Map<TopicPartition, Long> ends = admin.knownOffsets(starts.keySet(), OffsetSpec.latest(),
				IsolationLevel.READ_UNCOMMITTED);
		ends.entrySet().retainAll(starts.entrySet());
		topics.forEach((topic) -> this.answers.put(topic.name(),
				topic.allows(AclOperation.READ) && ends.keySet().containsAll(topic.partitions())));
	}

}
