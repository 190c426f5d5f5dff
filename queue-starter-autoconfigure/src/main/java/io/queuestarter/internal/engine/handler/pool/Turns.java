package io.queuestarter.internal.engine.handler.pool;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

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
		LaneShare lane = this.lanes.computeIfAbsent(waiter.call.lane(),
				(first) -> new LaneShare(waiter.requestedNanos));
		lane.waiting++;
		lane.tenants.computeIfAbsent(waiter.call.tenant(), (first) -> new TenantShare()).waiters.add(waiter);
	}

	/** Number of permits that the lanes hold within their {@link LazyAllowance}s. */
	int uncounted() {
		return this.lanes.values().stream().mapToInt((lane) -> lane.held() - lane.counted()).sum();
	}

	void secondConnectionRequested(PoolUser user) {
		LaneShare lane = this.lanes.get(user);
		if (lane != null) {
			lane.reading.allowance.secondConnectionRequested();
			lane.writing.allowance.secondConnectionRequested();
		}
	}

	void begun(Permit permit) {
		laneOf(permit).kindOf(permit).begun.add(permit);
	}

	/** Lets the lane's allowance follow the connections that are in use now. */
	void transactionEnds(Permit permit) {
		LaneShare lane = laneOf(permit);
		Kind kind = lane.kindOf(permit);
		long now = permit.call.nanoTime();
		// A call that is ending has no connection, and would seem to be lazy.
		int open = (int) kind.begun.stream().filter((each) -> !each.mayBeEnding(now)).count();
		kind.allowance.transactionEnds(permit.pool, open, lane.waiting > 0, now);
	}

	/**
	 * The waiter whose turn it is, or null.
	 * @param mayTake whether a lane that holds a number of permits may take another
	 */
	@Nullable Permit next(BiPredicate<PoolUser, Integer> mayTake) {
		return this.lanes.entrySet()
			.stream()
			.filter((lane) -> lane.getValue().waiting > 0
					&& (lane.getValue().isNextUncounted() || mayTake.test(lane.getKey(), lane.getValue().held())))
			.map(Map.Entry::getValue)
			.min(Comparator.comparingInt(LaneShare::counted))
			.map(LaneShare::next)
			.orElse(null);
	}

	boolean hasWaiters() {
		return this.lanes.values().stream().anyMatch((lane) -> lane.waiting > 0);
	}

	/** The waiters of the lanes that have got no permit in turn since a time. */
	Stream<Permit> waitersUnservedSince(long nanos) {
		return this.lanes.values()
			.stream()
			.filter((lane) -> lane.servedNanos - nanos <= 0)
			.flatMap((lane) -> lane.tenants.values().stream())
			.flatMap((tenant) -> tenant.waiters.stream());
	}

	/**
	 * Notes a grant.
	 * @param isInTurn whether it is no {@link WayOut}
	 */
	void granted(Permit permit, boolean isInTurn) {
		LaneShare lane = moveToEnd(this.lanes, permit.call.lane());
		TenantShare tenant = moveToEnd(lane.tenants, permit.call.tenant());
		tenant.waiters.remove(permit);
		tenant.held++;
		lane.waiting--;
		lane.kindOf(permit).held++;
		if (isInTurn) {
			lane.servedNanos = permit.call.nanoTime();
		}
	}

	private LaneShare laneOf(Permit permit) {
		return Objects.requireNonNull(this.lanes.get(permit.call.lane()));
	}

	private static <K, V> V moveToEnd(Map<K, V> map, K key) {
		V value = Objects.requireNonNull(map.remove(key));
		map.put(key, value);
		return value;
	}

	/** Forgets a permit that was returned, or is no longer awaited. */
	void remove(Permit permit) {
		LaneShare lane = laneOf(permit);
		Kind kind = lane.kindOf(permit);
		TenantShare tenant = Objects.requireNonNull(lane.tenants.get(permit.call.tenant()));
		if (permit.hasBegun) {
			transactionEnds(permit);
			kind.begun.remove(permit);
		}
		if (permit.isGranted) {
			tenant.held--;
			kind.held--;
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

		/** Reads may go to a replica, so they earn no allowance for writes. */
		final Kind reading = new Kind();

		final Kind writing = new Kind();

		int waiting;

		/** When it last got a permit in its turn, or first asked. */
		long servedNanos;

		LaneShare(long nowNanos) {
			this.servedNanos = nowNanos;
		}

		Kind kindOf(Permit permit) {
			return permit.demand.isReadOnly() ? this.reading : this.writing;
		}

		int held() {
			return this.reading.held + this.writing.held;
		}

		int counted() {
			return Math.max(0, this.reading.beyondAllowance()) + Math.max(0, this.writing.beyondAllowance());
		}

		boolean isNextUncounted() {
			return (this.reading.beyondAllowance() < 0 || this.writing.beyondAllowance() < 0)
					&& kindOf(next()).beyondAllowance() < 0;
		}

		Permit next() {
			return this.tenants.values()
				.stream()
				.filter((tenant) -> !tenant.waiters.isEmpty())
				.min(Comparator.comparingInt((tenant) -> tenant.held))
				.orElseThrow().waiters.element();
		}

	}

	/** The transactions of a lane that only read, or its others. */
	private static final class Kind {

		final LazyAllowance allowance = new LazyAllowance();

		int held;

		final Set<Permit> begun = new HashSet<>();

		/** Negative while a part of the allowance is unused. */
		int beyondAllowance() {
			return this.held - this.allowance.transactions();
		}

	}

	private static final class TenantShare {

		final PriorityQueue<Permit> waiters = new PriorityQueue<>(
				Comparator.comparingLong((waiter) -> waiter.call.number()));

		int held;

	}

}
