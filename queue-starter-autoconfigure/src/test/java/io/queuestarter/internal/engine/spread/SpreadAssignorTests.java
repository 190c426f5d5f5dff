package io.queuestarter.internal.engine.spread;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances come and go in groups without a broker. No partition ever has two owners.
 */
class SpreadAssignorTests {

	private final List<Instance> instances = new ArrayList<>();

	private final List<String> queues = new ArrayList<>();

	private final Set<String> rebalancing = new TreeSet<>();

	private Random random = new Random(0);

	private ToIntFunction<String> partitions = (queue) -> 1;

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4, 5, 6, 7, 8 })
	void fourthInstanceTakesItsPartAndLittleElseMoves(long seed) {
		start(seed, 60, 3);
		assertSpread();
		Map<TopicPartition, Instance> before = owners();

		Instance fourth = join();

		assertSpread();
		assertThat(fourth.load()).isBetween(15, 18);
		assertThat(owners().entrySet()
			.stream()
			.filter((now) -> now.getValue() != fourth && now.getValue() != before.get(now.getKey())))
			.hasSizeLessThan(4);
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3 })
	void spreadSurvivesRestartsAndChangesOfTheQueues(long seed) {
		start(seed, 40, 3);
		for (int step = 0; step < 30; step++) {
			if (step % 5 == 0) {
				this.instances.remove(0);
				this.rebalancing.addAll(this.queues);
				settle();
				join();
			}
			// Always from the same instance, which is the worst case.
			this.instances.get(0).owned.entrySet()
				.stream()
				.filter((queue) -> !queue.getValue().isEmpty())
				.findFirst()
				.ifPresent((queue) -> this.queues.remove(queue.getKey()));
			this.queues.add("added-" + step);
			this.instances.forEach(Instance::configure);
			settle();
			assertSpread();
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 2, 4, 24 })
	void largerQueuesAreDividedEvenly(int count) {
		this.partitions = (queue) -> count;
		start(1, 60, 3);

		assertSpread();
		for (String queue : this.queues) {
			assertThat(this.instances).allSatisfy(
					(instance) -> assertThat(instance.owned.get(queue).size()).isBetween(count / 3, (count + 2) / 3));
		}
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4 })
	void smallQueuesSpreadAmongLargeOnes(long seed) {
		this.partitions = (queue) -> queue.matches(".*[05]") ? 1 : 12;

		start(seed, 60, 3);

		assertThat(this.instances).allSatisfy(
				(instance) -> assertThat(instance.owned.values()).filteredOn((own) -> own.size() == 1).hasSize(4));
	}

	@Test
	void membersWithOverlappingTopicsAreLeftToKafka() {
		start(1, 2, 1);
		SpreadAssignor leader = this.instances.get(0).assignors.get("queue-0");

		Map<String, Assignment> result = leader
			.assign(cluster(),
					new GroupSubscription(
							Map.of("a", new Subscription(List.of("queue-0"), leader.subscriptionUserData(Set.of())),
									"b", new Subscription(this.queues, leader.subscriptionUserData(Set.of())))))
			.groupAssignment();

		assertThat(result.get("a").partitions()).containsExactly(new TopicPartition("queue-0", 0));
		assertThat(result.get("b").partitions()).containsExactly(new TopicPartition("queue-1", 0));
	}

	@Test
	void instancesWithSeveralConsumersGetEqualParts() {
		this.partitions = (queue) -> 4;
		start(1, 1, 2);
		Map<String, Subscription> members = new HashMap<>();
		for (int consumer = 0; consumer < 8; consumer++) {
			members.put(consumer % 2 + "-" + consumer, new Subscription(this.queues,
					this.instances.get(consumer % 2).assignors.get("queue-0").subscriptionUserData(Set.of())));
		}

		Map<String, Assignment> result = this.instances.get(0).assignors.get("queue-0")
			.assign(cluster(), new GroupSubscription(members))
			.groupAssignment();

		assertThat(result.keySet()).filteredOn((member) -> !result.get(member).partitions().isEmpty())
			.map((member) -> member.charAt(0))
			.containsExactlyInAnyOrder('0', '0', '1', '1');
	}

	@Test
	void memberWhoseFactoryDropsObjectsIsLeftToKafka() {
		this.queues.add("queue-0");
		SpreadAssignor assignor = new SpreadAssignor();
		assignor.configure(Map.of());

		Assignment own = assignor
			.assign(cluster(),
					new GroupSubscription(
							Map.of("a", new Subscription(this.queues, assignor.subscriptionUserData(Set.of())))))
			.groupAssignment()
			.get("a");
		assignor.onAssignment(own, null);

		assertThat(own.partitions()).hasSize(1);
	}

	private void assertSpread() {
		int all = this.queues.stream().mapToInt(this.partitions).sum();
		assertThat(owners()).hasSize(all);
		assertThat(this.instances).allSatisfy((instance) -> assertThat(instance.load())
			.isLessThanOrEqualTo((int) (1.3 * all / this.instances.size())));
	}

	private void start(long seed, int queueCount, int instanceCount) {
		this.random = new Random(seed);
		IntStream.range(0, queueCount).forEach((number) -> this.queues.add("queue-" + number));
		IntStream.range(0, instanceCount).forEach((number) -> join());
	}

	private Instance join() {
		Instance instance = new Instance(new Spread(Long.toString(this.random.nextLong())));
		this.instances.add(instance);
		instance.configure();
		settle();
		return instance;
	}

	private void settle() {
		Cluster cluster = cluster();
		for (int round = 0; !this.rebalancing.isEmpty(); round++) {
			assertThat(round).as("rounds").isLessThan(20);
			List<String> due = this.rebalancing.stream().filter(this.queues::contains).toList();
			this.rebalancing.clear();
			due.forEach((queue) -> rebalance(queue, cluster));
			if (this.rebalancing.isEmpty()) {
				this.instances.forEach((instance) -> instance.spread.moveExcessQueues());
			}
		}
	}

	private void rebalance(String queue, Cluster cluster) {
		Map<String, Subscription> members = new HashMap<>();
		this.instances.forEach((instance) -> members.put(instance.spread.instance(), new Subscription(List.of(queue),
				instance.assignors.get(queue).subscriptionUserData(Set.of(queue)), instance.owned.get(queue))));
		Map<String, Assignment> result = this.instances.get(this.random.nextInt(this.instances.size())).assignors
			.get(queue)
			.assign(cluster, new GroupSubscription(members))
			.groupAssignment();
		result.forEach((member, assignment) -> members.forEach((other,
				before) -> assertThat(
						other.equals(member) || Collections.disjoint(assignment.partitions(), before.ownedPartitions()))
					.as("handed over first")
					.isTrue()));
		for (Instance instance : this.instances) {
			Assignment assignment = result.get(instance.spread.instance());
			instance.assignors.get(queue).onAssignment(assignment, null);
			if (!assignment.partitions().containsAll(instance.owned.put(queue, assignment.partitions()))) {
				this.rebalancing.add(queue);
			}
		}
	}

	private Cluster cluster() {
		return new Cluster("", List.of(),
				this.queues.stream()
					.flatMap((queue) -> IntStream.range(0, this.partitions.applyAsInt(queue))
						.mapToObj((number) -> new PartitionInfo(queue, number, null, new Node[0], new Node[0])))
					.toList(),
				Set.of(), Set.of());
	}

	private Map<TopicPartition, Instance> owners() {
		return this.instances.stream()
			.flatMap((instance) -> instance.owned.values()
				.stream()
				.flatMap(List::stream)
				.map((partition) -> Map.entry(partition, instance)))
			.collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
	}

	private final class Instance {

		private final Spread spread;

		private final Map<String, SpreadAssignor> assignors = new HashMap<>();

		private final Map<String, List<TopicPartition>> owned = new TreeMap<>();

		Instance(Spread spread) {
			this.spread = spread;
		}

		void configure() {
			List<String> wanted = SpreadAssignorTests.this.queues;
			this.spread.setPushQueues(wanted);
			this.owned.keySet().retainAll(wanted);
			wanted.stream().filter((queue) -> this.owned.putIfAbsent(queue, List.of()) == null).forEach((queue) -> {
				Runnable rebalance = () -> SpreadAssignorTests.this.rebalancing.add(queue);
				this.spread.membership(queue).onMove(rebalance);
				this.assignors.put(queue, new SpreadAssignor());
				this.assignors.get(queue).configure(Map.of(GroupMembership.PROPERTY, this.spread.membership(queue)));
				rebalance.run();
			});
		}

		int load() {
			return this.owned.values().stream().mapToInt(List::size).sum();
		}

	}

}
