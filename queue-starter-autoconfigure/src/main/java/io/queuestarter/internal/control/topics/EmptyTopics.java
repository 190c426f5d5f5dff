package io.queuestarter.internal.control.topics;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

	@GuardedBy("this")
	private final Set<String> asked = new HashSet<>();

	@GuardedBy("this")
	private final Set<String> empty = new HashSet<>();

	EmptyTopics(KafkaCluster cluster) {
		this.cluster = cluster;
	}

	/**
	 * Returns the empty ones of some topics, and asks the broker once for each. A topic
	 * whose offsets are unknown is not empty.
	 */
	synchronized List<String> among(Collection<String> topics) {
		List<String> unknown = new ArrayList<>(topics);
		unknown.removeAll(this.asked);
		if (!unknown.isEmpty()) {
			this.empty.addAll(findEmpty(unknown));
			this.asked.addAll(unknown);
		}
		List<String> found = new ArrayList<>(topics);
		found.retainAll(this.empty);
		return found;
	}

	private List<String> findEmpty(List<String> names) {
		TopicAdmin admin = this.cluster.topics().quietly();
		List<TopicState> topics = admin.states(names)
			.values()
			.stream()
			.filter((topic) -> topic.allows(AclOperation.READ))
			.toList();
		List<TopicPartition> partitions = topics.stream().flatMap((topic) -> topic.partitions().stream()).toList();
		Map<TopicPartition, Long> starts = admin.knownOffsets(partitions, OffsetSpec.earliest(),
				IsolationLevel.READ_UNCOMMITTED);
		Map<TopicPartition, Long> ends = admin.knownOffsets(starts.keySet(), OffsetSpec.latest(),
				IsolationLevel.READ_UNCOMMITTED);
		ends.entrySet().retainAll(starts.entrySet());
		return topics.stream()
			.filter((topic) -> ends.keySet().containsAll(topic.partitions()))
			.map(TopicState::name)
			.toList();
	}

}
