package io.queuestarter.internal.engine.spread;

import java.util.List;
import java.util.Set;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * The membership of one queue of this instance in its group. <em>Thread-safe.</em>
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
	 * Volatile; this instance if it is the home, another one while it hands over, or
	 * empty.
	 */
	private volatile String home = "";

	GroupMembership(Spread spread, String queue) {
		this.spread = spread;
		this.queue = queue;
	}

	/**
	 * Sets how the queue asks for a rebalance.
	 * @param action does not block
	 */
	public void onHandOver(Runnable action) {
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

	SubscriptionData claim(boolean isNew) {
		return new SubscriptionData(this.queue, this.spread.instance(), isNew, isNew ? "" : this.home);
	}

	/**
	 * Takes the leader's answer.
	 * @param answer the number of partitions, then the group's instances with the home
	 * first; empty if another rule has placed the queue
	 */
	void assigned(List<String> answer) {
		List<String> ranking = answer.stream().skip(1).toList();
		this.partitions = answer.isEmpty() ? this.partitions : Integer.parseInt(answer.get(0));
		this.instances = OrderedCopy.of(ranking);
		this.home = (ranking.indexOf(this.spread.instance()) == 0) ? this.spread.instance() : "";
	}

	/**
	 * Whether the queue may leave so many partitions over after each instance has got the
	 * same number.
	 */
	boolean mayLeave(int remainder, int instanceCount) {
		int known = this.partitions;
		return known == 0 || known % instanceCount == remainder;
	}

	int partitions() {
		return this.partitions;
	}

	void handOver(String instance) {
		this.home = instance;
		this.rebalance.run();
	}

}
