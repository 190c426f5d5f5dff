package io.queuestarter.internal.engine.spread;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * The members of a consumer group that run the same queue, and the assignment that the
 * group's leader computes for them. Several queues may share a group.
 * <p>
 * Partitions are divided evenly, and stay with their owner where possible. The remainder
 * goes first to the queue's <em>home</em>, an instance that differs from queue to queue.
 * With 7 partitions and 3 instances, the home gets 3 and the others get 2.
 *
 * @param queue id of the queue
 * @param members members that subscribe to these topics
 * @param owners for each partition, the number of members of the whole group that still
 * own it
 */
record QueueMembers(String queue, Set<String> topics, List<Member> members, Map<TopicPartition, Long> owners) {

	/**
	 * Groups the members by their topics. Returns an empty list if the data of a member
	 * is unreadable, or if different subscriptions share a topic.
	 */
	static List<QueueMembers> of(Map<String, Subscription> group) {
		Map<TopicPartition, Long> owners = group.values()
			.stream()
			.flatMap((member) -> member.ownedPartitions().stream().distinct())
			.collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
		Map<Set<String>, List<Member>> byTopics = new HashMap<>();
		for (Map.Entry<String, Subscription> member : new TreeMap<>(group).entrySet()) {
			SubscriptionData data = SubscriptionData.of(member.getValue().userData());
			if (data == null) {
				return List.of();
			}
			byTopics.computeIfAbsent(OrderedCopy.of(member.getValue().topics()), (topics) -> new ArrayList<>())
				.add(new Member(member.getKey(), data, OrderedCopy.of(member.getValue().ownedPartitions())));
		}
		List<String> topics = byTopics.keySet().stream().flatMap(Set::stream).toList();
		return (OrderedCopy.of(topics).size() < topics.size()) ? List.of()
				: byTopics.entrySet()
					.stream()
					.map((entry) -> new QueueMembers(entry.getValue().get(0).data().queue(), entry.getKey(),
							entry.getValue(), owners))
					.toList();
	}

	/** Returns the assignment of each member, by its id. */
	Map<String, Assignment> assign(Cluster cluster, Spread spread) {

		Set<TopicPartition> free = this.topics.stream()
			.flatMap((topic) -> cluster.partitionsForTopic(topic).stream())
			.map((info) -> new TopicPartition(info.topic(), info.partition()))
			.collect(Collectors.toCollection(() -> new TreeSet<>(TopicState.PARTITION_ORDER)));
		int count = free.size();
		List<Member> ranking = ranking(home(spread, count));
		IntUnaryOperator quota = (rank) -> count / ranking.size() + ((rank < count % ranking.size()) ? 1 : 0);
		List<List<TopicPartition>> partitionsByRank = new ArrayList<>();
		for (int rank = 0; rank < ranking.size(); rank++) {
			List<TopicPartition> kept = free.stream()
				.filter(ranking.get(rank).owned()::contains)
				.limit(quota.applyAsInt(rank))
				.toList();
			kept.forEach(free::remove);
			partitionsByRank.add(new ArrayList<>(kept));
		}
		// The other partitions are assigned round-robin, so that each topic is divided,
		// too.
		int turn = 0;
		for (TopicPartition partition : free) {
			while (partitionsByRank.get(turn % partitionsByRank.size()).size() >= quota
				.applyAsInt(turn % partitionsByRank.size())) {
				turn++;
			}
			partitionsByRank.get(turn++ % partitionsByRank.size()).add(partition);
		}
		List<String> answer = Stream
			.concat(Stream.of(Integer.toString(count)),
					ranking.stream().map((member) -> member.data().instance()).distinct())
			.toList();
		Map<String, Assignment> assignments = new HashMap<>();
		for (int rank = 0; rank < ranking.size(); rank++) {
			Member member = ranking.get(rank);
			assignments.put(member.id(), new Assignment(
					partitionsByRank.get(rank).stream().filter((partition) -> isFreeFor(member, partition)).toList(),
					SubscriptionData.encode(answer)));
		}
		return assignments;
	}

	/**
	 * Whether no other member owns the partition. In a cooperative rebalance, such an
	 * owner must first revoke the partition, and then starts a second rebalance.
	 */
	private boolean isFreeFor(Member member, TopicPartition partition) {
		return this.owners.getOrDefault(partition, 0L) == (member.owned().contains(partition) ? 1 : 0);
	}

	/**
	 * Chooses the home. A queue keeps its home, unless the instance that {@link Spread}
	 * plans for it has just joined, or the current home names another instance in its
	 * subscription data.
	 */
	private String home(Spread spread, int partitions) {
		Set<String> instances = this.members.stream()
			.map((member) -> member.data().instance())
			.collect(Collectors.toSet());
		String planned = spread.homeOf(this.queue, partitions, instances);
		List<SubscriptionData> subscriptions = this.members.stream().map(Member::data).toList();
		if (subscriptions.stream().anyMatch((data) -> data.isNew() && data.instance().equals(planned))) {
			return planned;
		}
		return subscriptions.stream()
			.map(SubscriptionData::home)
			.filter(instances::contains)
			.findFirst()
			.orElse(planned);
	}

	/**
	 * The order in which members get the remaining partitions: one consumer of each
	 * instance with the home first, then the second consumer of each, and so on.
	 */
	private List<Member> ranking(String home) {
		Map<String, List<Member>> byInstance = this.members.stream()
			.sorted(Comparator.comparingInt((Member member) -> -member.owned().size()))
			.collect(Collectors.groupingBy((member) -> member.data().instance()));
		return this.members.stream()
			.sorted(Comparator.comparingInt(
					(Member member) -> Objects.requireNonNull(byInstance.get(member.data().instance())).indexOf(member))
				.thenComparing((member) -> !member.data().instance().equals(home))
				.thenComparingLong((member) -> QueuePlacement.score(this.queue, member.data().instance())))
			.toList();
	}

	record Member(String id, SubscriptionData data, Set<TopicPartition> owned) {
	}

}
