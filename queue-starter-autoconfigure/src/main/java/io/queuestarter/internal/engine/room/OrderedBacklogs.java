package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.BacklogWatch;
import io.queuestarter.internal.engine.deferred.BacklogWatch.Backlog;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.deferred.KeyDeferrer;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Keeps the backlog of a key or tenant from stopping the others in an ordered queue,
 * whose records cannot move to the side topic. If the window or the memory is full, held
 * and slow tenants are deferred, and then keys. What cannot be deferred is dropped from a
 * memory that is full: the backlogs of further keys and of tenants, and the first records
 * of failing keys. <em>Consumer thread only.</em>
 */
final class OrderedBacklogs {

	private static final Logger LOGGER = LoggerFactory.getLogger(OrderedBacklogs.class);

	/** The table of each partition that has one. */
	private final Map<TopicPartition, BacklogTable> tables;

	private final List<Lane> lanes;

	private final BooleanSupplier mayReread;

	private final BooleanSupplier mayDeferParties;

	private final RefetchSelector selector;

	private final BacklogWatch keys;

	private final BacklogWatch tenants = new BacklogWatch(OrderedBacklogs::tenantOf);

	private final Refetcher refetcher;

	private final boolean hasTenants;

	/** The {@link ByteBudget#blocks()} of each budget at the last check. */
	private final Map<ByteBudget, Long> seenBlocks = new WeakHashMap<>();

	/**
	 * Creates the instance of one consumer.
	 * @param isByKey whether the order is by key, and not by partition
	 * @param mayReread whether a record is certainly the same when it is read again
	 */
	OrderedBacklogs(Map<TopicPartition, BacklogTable> tables, List<Lane> lanes, boolean isByKey, Refetcher refetcher,
			RefetchSelector selector, BooleanSupplier mayReread, BooleanSupplier mayDeferParties) {
		this.selector = selector;
		this.mayDeferParties = mayDeferParties;
		this.tables = tables;
		this.lanes = lanes;
		this.mayReread = mayReread;
		this.keys = new BacklogWatch((delivery) -> isByKey ? keyOf(delivery) : null);
		this.refetcher = refetcher;
		this.hasTenants = lanes.stream().anyMatch(Lane::hasTenants);
	}

	/** Each lane has its own order. */
	private static @Nullable Object keyOf(Delivery delivery) {
		Object key = delivery.polled().orderKey();
		return (key == null || delivery.context().index() == 0) ? key : Map.entry(delivery.context().index(), key);
	}

	private static @Nullable Object tenantOf(Delivery delivery) {
		return delivery.polled().waitingTenant().isEmpty() ? null
				: Map.entry(delivery.context().index(), delivery.polled().waitingTenant());
	}

	/** Checks the ranges, except those that an operator has paused. */
	void makeRoom(Iterable<PartitionRange> ranges, long nowNanos) {
		if (this.lanes.stream().allMatch((lane) -> lane.dispatcher().isPaused())) {
			return;
		}
		List<PartitionRange> active = new ArrayList<>();
		Map<ByteBudget, List<PartitionRange>> blocked = new LinkedHashMap<>();
		for (PartitionRange range : ranges) {
			note(range, null);
			if (range.outstanding() > 0 && !range.queues().isPaused()) {
				active.add(range);
				blocked.put(range.memory().bytes(), List.of(range));
				blocked.computeIfAbsent(range.memory().queueBytes(), (same) -> new ArrayList<>()).add(range);
			}
		}
		blocked.keySet().removeIf((budget) -> !hasBlocked(budget));
		for (PartitionRange range : active) {
			boolean isShortOfMemory = blocked.containsKey(range.memory().bytes())
					|| blocked.containsKey(range.memory().queueBytes());
			BacklogTable table = this.tables.get(range.partition());
			if (table != null && range.role().allowsSkipping()) {
				deferParties(range, table, isShortOfMemory, nowNanos);
				KeyDeferrer.deferIfFull(range, table, isShortOfMemory, () -> this.keys.backlogsOf(range, nowNanos),
						this.mayReread, () -> this.hasTenants || this.lanes.get(0).dispatcher().waiting() == 0);
			}
		}
		blocked.forEach((budget, sharing) -> drop(sharing, budget.limit(), nowNanos));
	}

	/** In an outage of everything, reading on would only find more of the same. */
	private void deferParties(PartitionRange range, BacklogTable table, boolean isShortOfMemory, long nowNanos) {
		if (range.suspects().isSearching() || !table.mayDefer()) {
			return;
		}
		DeferredParties parties = table.parties();
		int before = parties.all().size();
		boolean mayDefer = this.mayDeferParties.getAsBoolean() && !this.lanes.getFirst().isPaused();
		Supplier<Set<Object>> slow = SingletonSupplier.of(() -> slowTenants(range, nowNanos));
		if (parties.deferWhile(() -> mayDefer && (isShortOfMemory || needsRoom(range)),
				(last) -> isHeldBack(last) || slow.get().contains(tenantOf(last)))) {
			LOGGER.info(
					"Deferred {} held or slow tenant(s) of '{}', so that the others continue; their records wait in the topic",
					parties.all().size() - before, range.partition());
		}
		if (mayDefer && !parties.isEmpty()) {
			KeyDeferrer.deferWithinParties(table);
		}
		if (range.memory().queueBytes().overflowsReserve()) {
			this.selector.dropStalled(parties.stalled());
			// They would keep the memory that the records before them need.
			this.selector.dropStalled(
					BacklogWatch.recordsOf(range, (each) -> each.waits().isOutOfTurn() && !each.polled().isDropped()));
		}
	}

	/**
	 * Whether its window is nearly full, or its buffer or that of the queue half full.
	 */
	private boolean needsRoom(PartitionRange range) {
		return range.window().isFull() || range.window().isNearlyFull()
				|| 2 * range.queues().buffered() > range.queues().own().getFirst().capacity()
				|| this.lanes.getFirst().dispatcher().isAboveLowMark();
	}

	/** Whether the gate closes the line of a record for a reason that may last. */
	private static boolean isHeldBack(Delivery delivery) {
		Obstacle closed = delivery.waits().closedBy();
		return closed != null && !closed.fillsBuffer() && closed != Obstacle.PARTITION_PAUSE;
	}

	/** The tenants whose backlog needs long, and has too many keys to defer these. */
	private Set<Object> slowTenants(PartitionRange range, long nowNanos) {
		return this.tenants.backlogsOf(range, nowNanos)
			.stream()
			.filter((backlog) -> backlog.isBusy() && backlog.records()
				.stream()
				.filter((delivery) -> delivery.state() == DeliveryState.QUEUED)
				.map((delivery) -> delivery.polled().orderKey())
				.distinct()
				.count() > KeyDeferrer.MAX_KEYS)
			.map((backlog) -> tenantOf(backlog.first()))
			.collect(Collectors.toCollection(HashSet::new));
	}

	private boolean hasBlocked(ByteBudget budget) {
		long blocks = budget.blocks();
		return blocks > 0 && !Objects.equals(this.seenBlocks.put(budget, blocks), blocks);
	}

	/** Frees the memory of ranges that have spent a budget, or notes why it cannot. */
	private void drop(List<PartitionRange> ranges, long limit, long nowNanos) {
		BacklogDropper dropper = new BacklogDropper(this.refetcher, ranges, limit);
		List<Backlog> byKey = backlogsOf(ranges, this.keys, nowNanos);
		if (this.mayReread.getAsBoolean() && dropper.drop(byKey,
				() -> this.hasTenants ? backlogsOf(ranges, this.tenants, nowNanos) : List.of())) {
			ranges.forEach((range) -> note(range, null));
			return;
		}
		Set<Delivery> failing = new LinkedHashSet<>();
		byKey.stream().filter((backlog) -> backlog.first().hasFailed()).map(Backlog::records).forEach(failing::addAll);
		ranges.forEach((range) -> failing.addAll(BacklogWatch.recordsOf(range, Delivery::hasFailed)));
		if (BacklogWatch.bytesOf(failing) > limit / 4 * 3) {
			DeferralObstacle why = this.mayReread.getAsBoolean() ? DeferralObstacle.MEMORY
					: DeferralObstacle.INTERCEPTOR;
			failing.forEach((delivery) -> note(delivery.range(), why));
		}
	}

	private void note(PartitionRange range, @Nullable DeferralObstacle obstacle) {
		BacklogTable table = this.tables.get(range.partition());
		if (table != null) {
			table.keys().obstacles().setCurrent(obstacle);
		}
	}

	private static List<Backlog> backlogsOf(List<PartitionRange> ranges, BacklogWatch watch, long nowNanos) {
		return ranges.stream().flatMap((range) -> watch.backlogsOf(range, nowNanos).stream()).toList();
	}

}
