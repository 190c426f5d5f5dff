package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.room.BacklogWatch.Backlog;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Keeps the backlog of a key or tenant from stopping the others in an ordered queue,
 * whose records cannot move to the side topic. If the memory is full, such records are
 * dropped. If the window is full, or dropping does not help, their keys are deferred.
 * <em>Consumer thread only.</em>
 */
public final class OrderedBacklogs {

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private final List<Lane> lanes;

	private final BooleanSupplier mayReread;

	private final BacklogWatch keys;

	private final BacklogWatch tenants = new BacklogWatch(OrderedBacklogs::tenantOf);

	private final BacklogDropper ofKeys;

	private final BacklogDropper ofTenants;

	private final boolean hasTenants;

	/** The {@link ByteBudget#blocks()} of each budget at the last check. */
	private final Map<ByteBudget, Long> seenBlocks = new WeakHashMap<>();

	private long checkedNanos;

	/**
	 * Creates the instance of one consumer.
	 * @param isByKey whether the order is by key, and not by partition
	 * @param mayReread whether a record is certainly the same when it is read again
	 */
	public OrderedBacklogs(List<Lane> lanes, boolean isByKey, Refetcher refetcher, BooleanSupplier mayReread,
			long nowNanos) {
		this.lanes = lanes;
		this.mayReread = mayReread;
		this.keys = new BacklogWatch((delivery) -> isByKey ? keyOf(delivery) : null);
		this.ofKeys = new BacklogDropper(
				(delivery) -> RefetchSelector.mayDropUntried(delivery) && refetcher.dropFollower(delivery));
		this.ofTenants = new BacklogDropper(
				(delivery) -> RefetchSelector.mayDropUntried(delivery) && refetcher.drop(delivery, false));
		this.hasTenants = lanes.stream().anyMatch(Lane::hasTenants);
		this.checkedNanos = nowNanos;
	}

	/** Each lane has its own order. */
	private static @Nullable Object keyOf(Delivery delivery) {
		Object key = delivery.orderKey();
		return (key == null || delivery.context().index() == 0) ? key : Map.entry(delivery.context().index(), key);
	}

	private static @Nullable Object tenantOf(Delivery delivery) {
		return delivery.waitingTenant().isEmpty() ? null
				: Map.entry(delivery.context().index(), delivery.waitingTenant());
	}

	/**
	 * Checks the ranges if a check is due. Nothing changes while an operator has paused
	 * them.
	 */
	void makeRoomIfDue(Iterable<PartitionRange> ranges, long nowNanos) {
		if (nowNanos - this.checkedNanos < INTERVAL_NANOS
				|| this.lanes.stream().allMatch((lane) -> lane.dispatcher().isPaused())) {
			return;
		}
		this.checkedNanos = nowNanos;
		Check check = new Check(nowNanos);
		Map<ByteBudget, List<PartitionRange>> users = new LinkedHashMap<>();
		for (PartitionRange range : ranges) {
			if (range.outstanding() > 0 && !range.queues().isPaused()) {
				users.put(range.memory().bytes(), List.of(range));
				users.computeIfAbsent(range.memory().queueBytes(), (same) -> new ArrayList<>()).add(range);
			}
			else if (range.backlogs() instanceof DeferredKeys table) {
				table.obstacles().setCurrent(null);
			}
		}
		Set<PartitionRange> shortOfMemory = new HashSet<>();
		users.forEach((budget, sharing) -> {
			if (hasBlocked(budget) && !check.drop(sharing, budget.limit())) {
				shortOfMemory.addAll(sharing);
			}
		});
		users.values()
			.stream()
			.flatMap(List::stream)
			.distinct()
			.forEach((range) -> check.defer(range, shortOfMemory.contains(range)));
	}

	private boolean hasBlocked(ByteBudget budget) {
		long blocks = budget.blocks();
		return blocks > 0 && !Objects.equals(this.seenBlocks.put(budget, blocks), blocks);
	}

	/** One check, which groups the records of each range at most once. */
	private final class Check {

		private final Map<PartitionRange, List<Backlog>> byKey = new HashMap<>();

		private final long nowNanos;

		Check(long nowNanos) {
			this.nowNanos = nowNanos;
		}

		private List<Backlog> keysOf(PartitionRange range) {
			return this.byKey.computeIfAbsent(range,
					(same) -> OrderedBacklogs.this.keys.backlogsOf(range, this.nowNanos));
		}

		private List<Backlog> tenantsOf(PartitionRange range) {
			return OrderedBacklogs.this.hasTenants ? OrderedBacklogs.this.tenants.backlogsOf(range, this.nowNanos)
					: List.of();
		}

		boolean drop(List<PartitionRange> ranges, long limit) {
			long held = ranges.stream().mapToLong((range) -> range.memory().bytes().held()).sum();
			return OrderedBacklogs.this.mayReread.getAsBoolean() && (OrderedBacklogs.this.ofKeys
				.drop(ranges.stream().flatMap((range) -> keysOf(range).stream()).toList(), held, limit)
					|| OrderedBacklogs.this.ofTenants
						.drop(ranges.stream().flatMap((range) -> tenantsOf(range).stream()).toList(), held, limit));
		}

		/**
		 * The crash search must find its suspects in the ledger. And while restored
		 * offsets lie ahead, they may hold finished records of any key.
		 */
		void defer(PartitionRange range, boolean isShortOfMemory) {
			if (!(range.backlogs() instanceof DeferredKeys table)) {
				return;
			}
			if (table.obstacles().isEnabled() && (isShortOfMemory || range.window().isNearlyFull())
					&& !range.suspects().isSearching() && range.ledger().restoredRangesAhead() == 0) {
				KeyDeferrer.defer(range, table, keysOf(range), OrderedBacklogs.this.mayReread.getAsBoolean(),
						OrderedBacklogs.this.hasTenants
								|| OrderedBacklogs.this.lanes.get(0).dispatcher().waiting() == 0);
			}
			else {
				table.obstacles().setCurrent(null);
			}
		}

	}

}
