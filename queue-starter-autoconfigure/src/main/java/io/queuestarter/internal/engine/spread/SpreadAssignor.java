package io.queuestarter.internal.engine.spread;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.range.Assignment;

/**
 * Divides partitions evenly and keeps them where they are, as Kafka's cooperative
 * assignor does. But that one gives the remainder of every group to its oldest members,
 * so one instance would run all queues of one partition. Here, it goes to the queue's
 * home first. <em>Consumer thread only.</em>
 */
public final class SpreadAssignor implements ConsumerPartitionAssignor, Configurable {

	private @Nullable Seat seat;

	private boolean isNew = true;

	@Override
	public void configure(Map<String, ?> configs) {
		this.seat = (Seat) configs.get(Seat.PROPERTY);
	}

	private Seat seat() {
		return Objects.requireNonNull(this.seat, "Only queues can use this assignor");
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
	public ByteBuffer subscriptionUserData(Set<String> topics) {
		if (this.isNew) {
			seat().assigned(List.of());
		}
		return seat().claim(this.isNew).bytes();
	}

	@Override
	public void onAssignment(Assignment assignment, ConsumerGroupMetadata metadata) {
		this.isNew = false;
		seat().assigned(Claim.decode(assignment.userData()));
	}

	@Override
	public GroupAssignment assign(Cluster cluster, GroupSubscription group) {
		List<Cohort> cohorts = Cohort.of(group.groupSubscription());
		if (cohorts.isEmpty()) {
			return new CooperativeStickyAssignor().assign(cluster, group);
		}
		Map<String, Assignment> assignments = new HashMap<>();
		cohorts.forEach((cohort) -> assignments.putAll(cohort.assign(cluster, seat().spread())));
		return new GroupAssignment(assignments);
	}

}
