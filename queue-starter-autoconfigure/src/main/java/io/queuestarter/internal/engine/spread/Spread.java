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
 * The queues that this instance spreads together with others. <em>Thread-safe.</em>
 */
public final class Spread {

	private static final Logger LOGGER = LoggerFactory.getLogger(Spread.class);

	/**
	 * An instance may be the home of this much more than the mean. Moving has a price.
	 */
	private static final double TOLERANCE = 1.2;

	private final String instance;

	private final Map<String, GroupMembership> memberships = new ConcurrentSkipListMap<>();

	/** Ids of the queues of annotated methods, which are never removed. */
	private final Set<String> annotated = ConcurrentHashMap.newKeySet();

	/**
	 * Starts without queues.
	 * @param instance id of this instance, unique among all
	 */
	public Spread(String instance) {
		this.instance = instance;
	}

	/**
	 * Sets the push queues. Call it before they start.
	 * @param queues their ids
	 */
	public void queues(Collection<String> queues) {
		queues.forEach((queue) -> this.memberships.computeIfAbsent(queue, (id) -> new GroupMembership(this, id)));
		this.memberships.keySet().removeIf((queue) -> !queues.contains(queue) && !this.annotated.contains(queue));
	}

	/**
	 * Adds the queue of an annotated method, before it starts. A push queue is known
	 * already.
	 */
	public void add(String queue) {
		if (this.memberships.putIfAbsent(queue, new GroupMembership(this, queue)) == null) {
			this.annotated.add(queue);
		}
	}

	/** Whether the only queue is that of a method, so that there is nothing to spread. */
	public boolean isNeedless() {
		return this.annotated.size() == 1 && this.memberships.size() == 1;
	}

	/**
	 * Finds the membership of a queue.
	 * @param queue id of the queue
	 * @return its membership, or {@code null} if the queue is not spread
	 */
	public @Nullable GroupMembership membership(String queue) {
		return this.memberships.get(queue);
	}

	String instance() {
		return this.instance;
	}

	/** The planned home of a queue, which this instance may have just removed. */
	String homeOf(String queue, int partitions, Set<String> instances) {
		Set<String> queues = alike(partitions % instances.size(), instances);
		queues.add(queue);
		return Objects.requireNonNull(QueuePlacement.of(queues, instances).get(queue));
	}

	/**
	 * Queues with the same remainder of partitions are planned together. So large ones do
	 * not take the places of small ones.
	 */
	private Set<String> alike(int remainder, Set<String> instances) {
		return this.memberships.values()
			.stream()
			.filter((membership) -> membership.mayLeave(remainder, instances.size()))
			.map(GroupMembership::queue)
			.collect(Collectors.toCollection(HashSet::new));
	}

	/**
	 * Hands queues over if this instance is the home of too many. That happens when
	 * queues or instances come and go, because a queue stays where it is. Never blocks.
	 */
	public void relieve() {
		Map<Kind, List<GroupMembership>> homes = new HashMap<>();
		for (GroupMembership membership : this.memberships.values()) {
			Set<String> instances = membership.instances();
			if (membership.isHome() && !instances.isEmpty()) {
				homes
					.computeIfAbsent(new Kind(membership.partitions() % instances.size(), instances),
							(kind) -> new ArrayList<>())
					.add(membership);
			}
		}
		homes.forEach((kind, own) -> {
			Set<String> queues = alike(kind.remainder(), kind.instances());
			own.forEach((membership) -> queues.add(membership.queue()));
			double mean = (double) queues.size() / kind.instances().size();
			int excess = own.size() - (int) Math.max(Math.ceil(mean), mean * TOLERANCE);
			if (excess > 0 && kind.remainder() > 0) {
				handOver(own, excess, QueuePlacement.of(queues, kind.instances()));
			}
		});
	}

	private void handOver(List<GroupMembership> own, int count, Map<String, String> plan) {
		own.stream()
			.filter((membership) -> !this.instance.equals(plan.get(membership.queue())))
			.limit(count)
			.forEach((membership) -> {
				LOGGER.info("Queue '{}' moves to another instance, because this one has {} of {} queues",
						membership.queue(), own.size(), plan.size());
				membership.handOver(Objects.requireNonNull(plan.get(membership.queue())));
			});
	}

	private record Kind(int remainder, Set<String> instances) {

	}

}
