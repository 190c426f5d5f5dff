package io.queuestarter.internal.engine.dispatch;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

import io.queuestarter.internal.engine.dispatch.TenantTurns.Turn;

/**
 * Keeps tenants with waiting tasks in the order in which they get a slot. One instance
 * covers all task queues of the same kind and priority.
 * <p>
 * There are two orders. Usually the tenant with the fewest occupied slots goes first.
 * While the rate limit is the bottleneck, the tenant with the lowest {@link Turn} goes
 * first. The {@link Dispatcher}'s lock guards all state.
 */
/*
 * Tenants with the same number of slots share a bucket. So the cost depends on the number
 * of buckets, not of tenants. With 250 slots there are at most 22 buckets, because 0 + 1
 * + ... + 22 exceeds 250.
 */
final class TenantOrder<T> {

	private final Map<String, Waiter<T>> byName = new HashMap<>();

	private final NavigableMap<Turn, Waiter<T>> byTurn = new TreeMap<>();

	private final TenantTurns turns;

	private final NavigableMap<Integer, Bucket<T>> bySlots = new TreeMap<>();

	TenantOrder(TenantTurns turns) {
		this.turns = turns;
	}

	int size() {
		return this.byName.size();
	}

	boolean isEmpty() {
		return this.byName.isEmpty();
	}

	/**
	 * Adds waiting tasks of a tenant.
	 * @param count number of added tasks
	 * @param inFlight slots that the tenant occupies
	 */
	void add(TenantTasks<T> tasks, int count, int inFlight) {
		Waiter<T> waiter = this.byName.get(tasks.tenant);
		if (waiter == null) {
			waiter = new Waiter<>(this.turns.enter(tasks.tenant));
			this.byName.put(tasks.tenant, waiter);
			this.byTurn.put(waiter.turn, waiter);
			addToBucket(waiter, inFlight);
		}
		waiter.queues.add(tasks);
		count(waiter, count);
	}

	/**
	 * Subtracts waiting tasks of a tenant.
	 * @param isAll whether the tenant has no further waiting task in that queue
	 */
	void remove(TenantTasks<T> tasks, int count, boolean isAll) {
		Waiter<T> waiter = Objects.requireNonNull(this.byName.get(tasks.tenant));
		count(waiter, -count);
		if (isAll) {
			waiter.queues.remove(tasks);
		}
		if (waiter.queues.isEmpty()) {
			this.byName.remove(tasks.tenant);
			this.byTurn.remove(waiter.turn);
			removeFromBucket(waiter);
		}
	}

	/** Gives a tenant its next turn, and puts its queue behind its other queues. */
	void moveToEnd(TenantTasks<T> tasks) {
		renewTurn(tasks.tenant);
		Waiter<T> waiter = Objects.requireNonNull(this.byName.get(tasks.tenant));
		waiter.queues.remove(tasks);
		waiter.queues.add(tasks);
	}

	/** Gives a tenant its next turn, if it waits. */
	void renewTurn(String tenant) {
		Waiter<T> waiter = this.byName.get(tenant);
		if (waiter != null) {
			this.byTurn.remove(waiter.turn);
			waiter.turn = this.turns.next(tenant);
			this.byTurn.put(waiter.turn, waiter);
		}
	}

	/** The number of slots of a tenant has changed. */
	void reorder(String tenant, int inFlight) {
		Waiter<T> waiter = this.byName.get(tenant);
		if (waiter != null) {
			removeFromBucket(waiter);
			addToBucket(waiter, inFlight);
		}
	}

	private void addToBucket(Waiter<T> waiter, int inFlight) {
		waiter.inFlight = inFlight;
		Bucket<T> bucket = this.bySlots.computeIfAbsent(inFlight, (same) -> new Bucket<>());
		bucket.waiters.add(waiter);
		bucket.tasks += waiter.tasks;
	}

	private void removeFromBucket(Waiter<T> waiter) {
		Bucket<T> bucket = bucketOf(waiter);
		bucket.waiters.remove(waiter);
		bucket.tasks -= waiter.tasks;
		if (bucket.waiters.isEmpty()) {
			this.bySlots.remove(waiter.inFlight);
		}
	}

	private void count(Waiter<T> waiter, int change) {
		waiter.tasks += change;
		bucketOf(waiter).tasks += change;
	}

	private Bucket<T> bucketOf(Waiter<T> waiter) {
		return Objects.requireNonNull(this.bySlots.get(waiter.inFlight));
	}

	/** Slots of the tenant that has the fewest. */
	int fewestSlots() {
		return this.bySlots.firstKey();
	}

	/** The next tasks of the tenant that has the fewest slots. */
	TenantTasks<T> nextBySlots() {
		return this.bySlots.firstEntry().getValue().waiters.iterator().next().next();
	}

	/**
	 * The next tasks of the tenant whose turn it is, among the tenants with fewer than
	 * {@code bound} slots. Such a tenant must exist.
	 */
	TenantTasks<T> nextByTurn(int bound) {
		return this.byTurn.values()
			.stream()
			.filter((waiter) -> waiter.inFlight < bound)
			.findFirst()
			.orElseThrow()
			.next();
	}

	/**
	 * Estimated number of tasks that can start before their tenants have {@code bound}
	 * slots.
	 */
	int startable(int bound) {
		int sum = 0;
		for (Map.Entry<Integer, Bucket<T>> entry : this.bySlots.entrySet()) {
			long allowedStarts = (long) Math.max(0, bound - entry.getKey()) * entry.getValue().waiters.size();
			sum += (int) Math.min(entry.getValue().tasks, allowedStarts);
		}
		return sum;
	}

	Turn turnOf(String tenant) {
		return Objects.requireNonNull(this.byName.get(tenant)).turn;
	}

	int waiting(String tenant) {
		Waiter<T> waiter = this.byName.get(tenant);
		return (waiter != null) ? waiter.tasks : 0;
	}

	Set<TenantTasks<T>> tasksOf(String tenant) {
		Waiter<T> waiter = this.byName.get(tenant);
		return (waiter != null) ? waiter.queues : Set.of();
	}

	/** A tenant with waiting tasks. */
	private static final class Waiter<T> {

		/** Its tasks by queue, the next first. */
		private final Set<TenantTasks<T>> queues = new LinkedHashSet<>(2);

		private Turn turn;

		private int inFlight;

		private int tasks;

		Waiter(Turn turn) {
			this.turn = turn;
		}

		TenantTasks<T> next() {
			return this.queues.iterator().next();
		}

	}

	/** Tenants with the same number of slots, the next first. */
	private static final class Bucket<T> {

		private final Set<Waiter<T>> waiters = new LinkedHashSet<>(2);

		private int tasks;

	}

}
