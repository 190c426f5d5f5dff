package io.queuestarter.internal.engine.spread;

import java.util.List;
import java.util.Set;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * What one queue of this instance knows about its consumer group, for spreading many
 * queues over the instances. The queue's <em>home</em> is the instance that is first to
 * get a partition that is left over after an even division. {@link SpreadAssignor}
 * updates this object in each rebalance, and {@link Spread} uses it to move the queue to
 * another home. <em>Thread-safe.</em>
 */
public final class GroupMembership {

	/** Consumer property by which the assignor gets its membership. */
	public static final String PROPERTY = "kafka-queue.seat";

	private final Spread spread;

	private final String queue;

	/** Volatile; set before the queue starts. */
	private volatile Runnable rebalance = () -> {
	};

	/** Volatile; written by the consumer thread. */
	private volatile Set<String> instances = Set.of();

	/**
	 * Volatile; partitions of the queue at its last assignment, or 0 if they are unknown.
	 */
	private volatile int partitions;

	/**
	 * Volatile; the id of this instance if it is the home, the id of the new home while
	 * the queue moves away, and otherwise empty.
	 */
	private volatile String home = "";

	GroupMembership(Spread spread, String queue) {
		this.spread = spread;
		this.queue = queue;
	}

	/**
	 * Sets how the queue asks for a rebalance when it moves to another home. The action
	 * must not block.
	 */
	public void onMove(Runnable action) {
		this.rebalance = action;
	}

	Spread spread() {
		return this.spread;
	}

	String queue() {
		return this.queue;
	}

	Set<String> instances() {
		return this.instances;
	}

	boolean isHome() {
		return this.home.equals(this.spread.instance());
	}

	SubscriptionData subscriptionData(boolean isNew) {
		return new SubscriptionData(this.queue, this.spread.instance(), isNew, isNew ? "" : this.home);
	}

	/**
	 * Stores what the group's leader has sent with the assignment.
	 * @param answer the number of partitions, then the group's instances with the home
	 * first; empty if Kafka's assignor has placed the queue, or before the first
	 * assignment
	 */
	void assigned(List<String> answer) {
		List<String> ranking = answer.stream().skip(1).toList();
		this.partitions = answer.isEmpty() ? this.partitions : Integer.parseInt(answer.get(0));
		this.instances = OrderedCopy.of(ranking);
		this.home = (ranking.indexOf(this.spread.instance()) == 0) ? this.spread.instance() : "";
	}

	/**
	 * Whether dividing the queue's partitions among the instances leaves this remainder.
	 * Also true if the number of partitions is unknown.
	 */
	boolean mayHaveRemainder(int remainder, int instanceCount) {
		int known = this.partitions;
		return known == 0 || known % instanceCount == remainder;
	}

	int partitions() {
		return this.partitions;
	}

	void moveTo(String instance) {
		this.home = instance;
		this.rebalance.run();
	}

}
