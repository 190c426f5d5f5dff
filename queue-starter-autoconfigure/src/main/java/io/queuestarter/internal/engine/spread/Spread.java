package io.queuestarter.internal.engine.spread;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Balances the queues of an application between its instances. Kafka assigns each
 * consumer group separately, so the oldest instance would run all queues that have a
 * single partition. Instead, each queue has a <em>home</em>: the instance that is first
 * to get a partition that is left over after an even division. This class knows the
 * queues of this instance, plans their homes, and moves queues away if this instance has
 * too many. <em>Thread-safe.</em>
 */
public final class Spread {

	private static final Logger LOGGER = LoggerFactory.getLogger(Spread.class);

	/**
	 * An instance may be the home of 20% more queues than the mean, because each move
	 * costs a rebalance.
	 */
	private static final double TOLERANCE = 1.2;

	private final String instance;

	private final Map<String, GroupMembership> memberships = new ConcurrentSkipListMap<>();

	/** Ids of the queues that call a handler of the application. */
	private final Set<String> annotated = ConcurrentHashMap.newKeySet();

	/**
	 * Starts without queues.
	 * @param instance id of this instance, unique among all
	 */
	public Spread(String instance) {
		this.instance = instance;
	}

	/**
	 * Sets the ids of the push queues, which deliver to an endpoint. Call it before they
	 * start.
	 */
	public void setPushQueues(Collection<String> queues) {
		queues.forEach((queue) -> this.memberships.computeIfAbsent(queue, (id) -> new GroupMembership(this, id)));
		this.memberships.keySet().removeIf((queue) -> !queues.contains(queue) && !this.annotated.contains(queue));
	}

	/**
	 * Adds the queue of an annotated method, before it starts. Does nothing for a push
	 * queue, which is known already.
	 */
	public void add(String queue) {
		if (this.memberships.putIfAbsent(queue, new GroupMembership(this, queue)) == null) {
			this.annotated.add(queue);
		}
	}

	/** Removes a queue that {@link #add} has added. */
	public void remove(String queue) {
		if (this.annotated.remove(queue)) {
			this.memberships.remove(queue);
		}
	}

	/**
	 * Whether the only queue is that of an annotated method. There is nothing to spread
	 * then, so the queue uses only Kafka's assignor.
	 */
	public boolean isNeedless() {
		return this.annotated.size() == 1 && this.memberships.size() == 1;
	}

	/** The membership of a queue, or null if the queue is not spread. */
	public @Nullable GroupMembership membership(String queue) {
		return this.memberships.get(queue);
	}

	String instance() {
		return this.instance;
	}

	/**
	 * The planned home of a queue. The plan includes the queue even if this instance has
	 * just removed it.
	 */
	String homeOf(String queue, int partitions, Set<String> instances) {
		Set<String> queues = queuesWithRemainder(partitions % instances.size(), instances);
		queues.add(queue);
		return Objects.requireNonNull(QueuePlacement.of(queues, instances).get(queue));
	}

	/**
	 * The queues whose partitions leave this remainder when divided among the instances.
	 * Only these are planned together, so that a queue that divides evenly does not count
	 * as load against queues with a single partition.
	 */
	private Set<String> queuesWithRemainder(int remainder, Set<String> instances) {
		return this.memberships.values()
			.stream()
			.filter((membership) -> membership.mayHaveRemainder(remainder, instances.size()))
			.map(GroupMembership::queue)
			.collect(Collectors.toCollection(HashSet::new));
	}

	/**
	 * Moves queues to other instances if this instance is the home of too many. That
	 * happens when queues or instances come and go, because a queue keeps its home. With
	 * 30 queues of one partition and 3 instances, an instance keeps up to 12. A queue
	 * whose partitions divide evenly never moves, because its home gets no extra
	 * partition.
	 * <p>
	 * A background task calls this every ten seconds. It never blocks.
	 */
	public void moveExcessQueues() {
		Map<PlanKey, List<GroupMembership>> homes = new HashMap<>();
		for (GroupMembership membership : this.memberships.values()) {
			Set<String> instances = membership.instances();
			if (membership.isHome() && !instances.isEmpty()) {
				homes
					.computeIfAbsent(new PlanKey(membership.partitions() % instances.size(), instances),
							(key) -> new ArrayList<>())
					.add(membership);
			}
		}
		homes.forEach((key, own) -> {
			Set<String> queues = queuesWithRemainder(key.remainder(), key.instances());
			own.forEach((membership) -> queues.add(membership.queue()));
			double mean = (double) queues.size() / key.instances().size();
			int excess = own.size() - (int) Math.max(Math.ceil(mean), mean * TOLERANCE);
			if (excess > 0 && key.remainder() > 0) {
				moveAway(own, excess, QueuePlacement.of(queues, key.instances()));
			}
		});
	}

	private void moveAway(List<GroupMembership> own, int count, Map<String, String> plan) {
		own.stream()
			.filter((membership) -> !this.instance.equals(plan.get(membership.queue())))
			.limit(count)
			.forEach((membership) -> {
				LOGGER.info("Queue '{}' moves to another instance, because this one has {} of {} queues",
						membership.queue(), own.size(), plan.size());
				membership.moveTo(Objects.requireNonNull(plan.get(membership.queue())));
			});
	}

	/** What the queues of one plan have in common. */
	private record PlanKey(int remainder, Set<String> instances) {

	}

}
