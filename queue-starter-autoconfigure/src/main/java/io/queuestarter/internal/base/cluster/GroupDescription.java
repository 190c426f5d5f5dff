package io.queuestarter.internal.base.cluster;

import java.util.List;

import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;

/**
 * What the coordinator says about a consumer group. A consumer whose membership has not
 * been confirmed for a while uses it to tell a long rebalance, in which it is still a
 * member, from being cut off from the group.
 *
 * @param awaitsMembers whether a rebalance of the classic protocol is under way, in which
 * members send no heartbeats
 */
public record GroupDescription(boolean awaitsMembers, List<String> memberIds) {

	/** Uses the deprecated state, because its successor requires Kafka 4. */
	@SuppressWarnings({ "deprecation", "removal" })
	static GroupDescription of(ConsumerGroupDescription group) {
		return new GroupDescription(group.state().name().endsWith("_REBALANCE"),
				group.members().stream().map(MemberDescription::consumerId).toList());
	}

}
