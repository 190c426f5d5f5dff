package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BiPredicate;

import org.jspecify.annotations.Nullable;

/**
 * Decides which call gets the next permit of a pool. The lane that holds the fewest
 * permits goes first, and within the lane, the tenant that holds the fewest. Equals take
 * turns. Within a tenant the oldest call goes first, so that a call with several
 * transactions does not wait behind the backlog for each of them. <em>Guarded by the lock
 * of {@link PoolPermits}.</em>
 */
final class Turns {

	/** The lanes that hold or await permits. The one that was served last is last. */
	private final Map<PoolUser, LaneShare> lanes = new LinkedHashMap<>();

	void add(Permit waiter) {
		LaneShare lane = this.lanes.computeIfAbsent(waiter.call.lane(), (first) -> new LaneShare());
		lane.waiting++;
		lane.tenants.computeIfAbsent(waiter.call.tenant(), (first) -> new TenantShare()).waiters.add(waiter);
	}

	/** Number of permits that the lanes hold within their {@link LazyAllowance}. */
	int uncounted() {
		return this.lanes.values()
			.stream()
			.mapToInt((lane) -> Math.min(lane.held, lane.allowance.transactions()))
			.sum();
	}

	void secondConnectionRequested(PoolUser user) {
		Optional.ofNullable(this.lanes.get(user)).ifPresent((lane) -> lane.allowance.secondConnectionRequested());
	}

	void beginsWriting(Permit permit) {
		permit.isWriting = true;
		Objects.requireNonNull(this.lanes.get(permit.call.lane())).writing++;
	}

	/**
	 * The waiter whose turn it is, or null.
	 * @param mayTake whether a lane that holds a number of permits may take another
	 */
	@Nullable Permit next(BiPredicate<PoolUser, Integer> mayTake) {
		return this.lanes.entrySet()
			.stream()
			.filter((lane) -> lane.getValue().waiting > 0
					&& (lane.getValue().counted() < 0 || mayTake.test(lane.getKey(), lane.getValue().held)))
			.map(Map.Entry::getValue)
			.min(Comparator.comparingInt(LaneShare::counted))
			.flatMap((lane) -> lane.tenants.values()
				.stream()
				.filter((tenant) -> !tenant.waiters.isEmpty())
				.min(Comparator.comparingInt((tenant) -> tenant.held)))
			.map((tenant) -> tenant.waiters.element())
			.orElse(null);
	}

	void granted(Permit permit) {
		LaneShare lane = moveToEnd(this.lanes, permit.call.lane());
		TenantShare tenant = moveToEnd(lane.tenants, permit.call.tenant());
		tenant.waiters.remove(permit);
		tenant.held++;
		lane.waiting--;
		lane.held++;
	}

	private static <K, V> V moveToEnd(Map<K, V> map, K key) {
		V value = Objects.requireNonNull(map.remove(key));
		map.put(key, value);
		return value;
	}

	/** Forgets a permit that was returned, or is no longer awaited. */
	void remove(Permit permit) {
		LaneShare lane = Objects.requireNonNull(this.lanes.get(permit.call.lane()));
		TenantShare tenant = Objects.requireNonNull(lane.tenants.get(permit.call.tenant()));
		if (permit.isWriting) {
			lane.allowance.transactionEnds(permit.pool, lane.writing--, lane.waiting > 0, permit.call.nanoTime());
		}
		if (permit.isGranted) {
			tenant.held--;
			lane.held--;
		}
		else {
			tenant.waiters.remove(permit);
			lane.waiting--;
		}
		if (tenant.held == 0 && tenant.waiters.isEmpty()) {
			lane.tenants.remove(permit.call.tenant());
		}
		if (lane.tenants.isEmpty()) {
			this.lanes.remove(permit.call.lane());
		}
	}

	Collection<PoolUser> lanes() {
		return this.lanes.keySet();
	}

	private static final class LaneShare {

		final Map<String, TenantShare> tenants = new LinkedHashMap<>();

		final LazyAllowance allowance = new LazyAllowance();

		int held;

		int waiting;

		int writing;

		/** Negative while a part of the allowance is unused. */
		int counted() {
			return this.held - this.allowance.transactions();
		}

	}

	private static final class TenantShare {

		final PriorityQueue<Permit> waiters = new PriorityQueue<>(
				Comparator.comparingLong((waiter) -> waiter.call.number()));

		int held;

	}

}
