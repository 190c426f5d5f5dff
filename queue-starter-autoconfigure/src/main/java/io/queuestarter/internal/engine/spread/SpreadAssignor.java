package io.queuestarter.internal.engine.spread;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.jspecify.annotations.Nullable;

/**
 * Divides partitions evenly and keeps them where they are, as Kafka's cooperative
 * assignor does. But Kafka's assignor gives the remainder of every group to its oldest
 * members, so one instance would run all queues that have a single partition. This
 * assignor gives the remainder first to the queue's <em>home</em>, an instance that
 * differs from queue to queue. It falls back to Kafka's assignor if it cannot tell the
 * queues of the members apart. <em>Consumer thread only.</em>
 */
public final class SpreadAssignor implements ConsumerPartitionAssignor, Configurable {

	/**
	 * Null if a consumer factory has passed on only properties that are strings. Kafka's
	 * assignor then assigns the partitions.
	 */
	private @Nullable GroupMembership membership;

	/** Whether this member has had no assignment yet. */
	private boolean isNew = true;

	@Override
	public void configure(Map<String, ?> configs) {
		this.membership = (configs.get(GroupMembership.PROPERTY) instanceof GroupMembership own) ? own : null;
	}

	private GroupMembership membership() {
		return Objects.requireNonNull(this.membership, "Only queues can use this assignor");
	}

	@Override
	public String name() {
		return "queue-spread";
	}

	@Override
	public List<RebalanceProtocol> supportedProtocols() {
		return List.of(RebalanceProtocol.COOPERATIVE, RebalanceProtocol.EAGER);
	}

	@Override
	public @Nullable ByteBuffer subscriptionUserData(Set<String> topics) {
		if (this.membership == null) {
			return null;
		}
		// The membership outlives its consumers, so a new consumer clears the home and
		// the instances of an earlier assignment.
		if (this.isNew) {
			membership().assigned(List.of());
		}
		return membership().subscriptionData(this.isNew).bytes();
	}

	@Override
	public void onAssignment(Assignment assignment, ConsumerGroupMetadata metadata) {
		this.isNew = false;
		if (this.membership != null) {
			membership().assigned(SubscriptionData.decode(assignment.userData()));
		}
	}

	@Override
	public GroupAssignment assign(Cluster cluster, GroupSubscription group) {
		List<QueueMembers> queues = QueueMembers.of(group.groupSubscription());
		if (queues.isEmpty()) {
			return new CooperativeStickyAssignor().assign(cluster, group);
		}
		Map<String, Assignment> assignments = new HashMap<>();
		queues.forEach((members) -> assignments.putAll(members.assign(cluster, membership().spread())));
		return new GroupAssignment(assignments);
	}

}
