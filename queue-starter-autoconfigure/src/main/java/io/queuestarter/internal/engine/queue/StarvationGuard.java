package io.queuestarter.internal.engine.queue;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.setting.QueueProperties.Priority;

/**
 * Suspends the priorities of topics while records of a lower priority wait too long, so
 * that they do not starve. It compares the oldest waiting record of each priority with
 * those of the higher priorities. With a {@code max-delta} of 60 seconds, priorities are
 * suspended once a lower priority has waited over 60 seconds longer, and apply again at
 * 30 seconds. A <em>rank</em> is 0 for the highest priority and negative for the others.
 * <em>Thread-safe.</em>
 */
final class StarvationGuard {

	private static final Logger LOGGER = LoggerFactory.getLogger(StarvationGuard.class);

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private static final BinaryOperator<Instant> EARLIER = BinaryOperator.minBy(Comparator.naturalOrder());

	private final String queue;

	private final Priority priorities;

	private final Function<String, TopicRole> roles;

	private final List<LaneEngine> engines;

	@GuardedBy("this")
	private long checkedNanos;

	private volatile boolean suspended;

	StarvationGuard(String queue, Priority priorities, Function<String, TopicRole> roles, List<LaneEngine> engines) {
		this.queue = queue;
		this.priorities = priorities;
		this.roles = roles;
		this.engines = engines;
		applyPriorities(this.priorities.applies());
	}

	private void applyPriorities(boolean isRanked) {
		this.engines.forEach((engine) -> engine.dispatcher().useRanks(isRanked));
	}

	/** Whether records of all topics take turns, because some have waited too long. */
	boolean isSuspended() {
		return this.suspended;
	}

	void checkIfDue(Instant now, long nowNanos, Supplier<List<PartitionView>> partitions) {
		if (this.priorities.applies() && isDue(nowNanos)) {
			check(now, nowNanos, partitions.get());
		}
	}

	private synchronized boolean isDue(long nowNanos) {
		if (nowNanos - this.checkedNanos < INTERVAL_NANOS) {
			return false;
		}
		this.checkedNanos = nowNanos;
		return true;
	}

	/**
	 * Finds the longest time by which a lower priority has waited longer than all
	 * priorities above it, and suspends or resumes the priorities. If no record of a
	 * higher priority waits, the whole wait counts.
	 */
	private void check(Instant now, long nowNanos, List<PartitionView> partitions) {
		NavigableMap<Integer, Instant> oldest = new TreeMap<>();
		for (PartitionView view : partitions) {
			TopicRole role = this.roles.apply(view.partition().topic());
			if (view.waitsSince() != null) {
				oldest.merge(role.rank(), view.waitsSince(), EARLIER);
			}
		}
		// For moved and merged records, the wait counts from the time at which they
		// became ready to run again.
		this.engines.forEach((engine) -> engine.dispatcher().forEachNext((delivery, rank) -> {
			if (rank < 0) {
				oldest.merge(rank, now.minusNanos(nowNanos - delivery.waits().readyNanos()), EARLIER);
			}
		}));
		// Each priority is compared with those above it.
		Duration delta = Duration.ZERO;
		Instant higher = now;
		for (Map.Entry<Integer, Instant> rank : oldest.descendingMap().entrySet()) {
			Duration behind = Duration.between(rank.getValue(), higher);
			delta = (rank.getKey() < 0 && behind.compareTo(delta) > 0) ? behind : delta;
			higher = rank.getValue().isBefore(higher) ? rank.getValue() : higher;
		}
		Duration maxDelta = this.suspended ? this.priorities.maxDelta().dividedBy(2) : this.priorities.maxDelta();
		boolean suspends = delta.compareTo(maxDelta) > 0;
		if (suspends != this.suspended) {
			this.suspended = suspends;
			applyPriorities(!suspends);
			LOGGER.info("Queue '{}' {} topic priorities: records of a lower priority wait {} longer than others",
					this.queue, suspends ? "suspended its" : "resumed its", delta);
		}
	}

}
