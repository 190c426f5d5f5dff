package io.queuestarter.internal.engine.dispatch;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Keeps tenants with waiting tasks in the order in which they get a slot. One instance
 * covers all task queues of the same kind and priority.
 * <p>
 * There are two orders. Usually the tenant with the fewest occupied slots goes first.
 * While the rate limit is the bottleneck, the tenant that has waited longest for a start
 * goes first. The {@link Dispatcher}'s lock guards all state.
 */
/*
 * Tenants with the same number of slots share a bucket. So the cost depends on the number
 * of buckets, not of tenants. With 250 slots there are at most 22 buckets, because 0 + 1
 * + ... + 22 exceeds 250.
 */
final class TenantOrder<T> {

	/** Tenants by name; the tenant that has waited longest for a start comes first. */
	private final Map<String, Waiter<T>> byStart = new LinkedHashMap<>();

	private final NavigableMap<Integer, Bucket<T>> bySlots = new TreeMap<>();

	boolean isEmpty() {
		return this.byStart.isEmpty();
	}

	/**
	 * Adds waiting tasks of a tenant.
	 * @param count number of added tasks
	 * @param inFlight slots that the tenant occupies
	 * @param turn sequence number of this arrival; ignored if the tenant is waiting
	 * already
	 */
	void add(TenantTasks<T> tasks, int count, int inFlight, long turn) {
		Waiter<T> waiter = this.byStart.get(tasks.tenant);
		if (waiter == null) {
			waiter = new Waiter<>();
			waiter.turn = turn;
			this.byStart.put(tasks.tenant, waiter);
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
		Waiter<T> waiter = Objects.requireNonNull(this.byStart.get(tasks.tenant));
		count(waiter, -count);
		if (isAll) {
			waiter.queues.remove(tasks);
		}
		if (waiter.queues.isEmpty()) {
			this.byStart.remove(tasks.tenant);
			removeFromBucket(waiter);
		}
	}

	/** Puts a tenant behind the others, and its queue behind its other queues. */
	void moveToEnd(TenantTasks<T> tasks, long turn) {
		Waiter<T> waiter = Objects.requireNonNull(this.byStart.remove(tasks.tenant));
		this.byStart.put(tasks.tenant, waiter);
		waiter.turn = turn;
		waiter.queues.remove(tasks);
		waiter.queues.add(tasks);
	}

	/** The number of slots of a tenant has changed. */
	void reorder(String tenant, int inFlight) {
		Waiter<T> waiter = this.byStart.get(tenant);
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
	 * The next tasks of the tenant that has waited longest, among the tenants with fewer
	 * than {@code bound} slots. Such a tenant must exist.
	 */
	TenantTasks<T> nextByStart(int bound) {
		return this.byStart.values()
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

	/** A number that is lower if a waiting tenant has waited longer for a start. */
	long turnOf(String tenant) {
		return Objects.requireNonNull(this.byStart.get(tenant)).turn;
	}

	int waiting(String tenant) {
		Waiter<T> waiter = this.byStart.get(tenant);
		return (waiter != null) ? waiter.tasks : 0;
	}

	Set<TenantTasks<T>> tasksOf(String tenant) {
		Waiter<T> waiter = this.byStart.get(tenant);
		return (waiter != null) ? waiter.queues : Set.of();
	}

	/** A tenant with waiting tasks. */
	private static final class Waiter<T> {

		/** Its tasks by queue, the next first. */
		private final Set<TenantTasks<T>> queues = new LinkedHashSet<>(2);

		/** Sequence number of the tenant's last start, or of its arrival. */
		private long turn;

		private int inFlight;

		private int tasks;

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
