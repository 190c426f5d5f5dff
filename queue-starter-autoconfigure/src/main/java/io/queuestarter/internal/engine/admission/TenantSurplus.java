package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.ShareLoad;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.pace.TenantHold;
import io.queuestarter.internal.engine.pace.TenantPace;
import io.queuestarter.internal.engine.pace.TenantPaces;
import io.queuestarter.setting.QueueProperties;

/**
 * Finds the <em>surplus</em> of the tenants of one lane: the records that should move to
 * the side topic, because they would keep the records of other tenants from being read.
 * <p>
 * A tenant may have as many unfinished records as it may have slots, plus a quarter of
 * the lane's slots. With 100 slots and a {@code tenant-max-in-flight} of 10, that is 35.
 * A slow tenant also has a surplus when the buffer or window is nearly full. The
 * {@link SurplusPolicy} makes the final decision, unless the tenant is held or limited by
 * its own {@linkplain TenantPaces pace}. <em>Thread-safe.</em>
 */
public final class TenantSurplus {

	/** A tenant with a rate keeps the records of this time in the source partitions. */
	private static final double KEPT_SECONDS = 5;

	private final Dispatcher<?> dispatcher;

	private final TenantPaces paces;

	private final int maxSlotsPerTenant;

	/** Half of the records that one partition may buffer. */
	private final int crowdedThreshold;

	private final SurplusPolicy policy;

	/**
	 * Number of unfinished records in source partitions, for each tenant that has any.
	 */
	private final Map<String, AtomicInteger> unfinished = new ConcurrentHashMap<>();

	/**
	 * Unfinished records that one tenant may have. Volatile, because operators can change
	 * the slots.
	 */
	private volatile int maxUnfinished;

	/**
	 * Volatile; threads may race to replace it, because any recent comparison will do.
	 */
	private volatile @Nullable TenantComparison comparison;

	private TenantSurplus(QueueProperties settings, Dispatcher<?> dispatcher, TenantPaces paces, TimeSource time) {
		this.dispatcher = dispatcher;
		this.paces = paces;
		this.maxSlotsPerTenant = limitOf(settings);
		this.crowdedThreshold = Math.max(1, settings.buffer().partition().maxRecords() / 2);
		this.policy = new SurplusPolicy(time);
		resize(settings.dispatch().maxInFlight());
	}

	/**
	 * Creates the instance for a lane, or returns {@code null} without
	 * {@code tenant-header} or with ordering.
	 */
	public static @Nullable TenantSurplus of(QueueProperties settings, Dispatcher<?> dispatcher,
			@Nullable TenantPaces paces, TimeSource time) {
		return (paces != null && !settings.isOrdered()) ? new TenantSurplus(settings, dispatcher, paces, time) : null;
	}

	/**
	 * Maximum number of slots of one tenant, or {@link Integer#MAX_VALUE} for no limit.
	 */
	public static int limitOf(QueueProperties settings) {
		return Objects.requireNonNullElse(settings.dispatch().tenantMaxInFlight(), Integer.MAX_VALUE);
	}

	/** Adapts to a new number of slots of the lane. */
	public void resize(int slots) {
		// The extra records let a tenant refill all the slots that it may have.
		this.maxUnfinished = Math.min(slots, this.maxSlotsPerTenant) + (slots + 3) / 4;
	}

	/** Counts a record that stays in its partition, until it is finished. */
	void count(Delivery delivery) {
		String tenant = delivery.tenant();
		AtomicInteger count = this.unfinished.compute(tenant, (same, known) -> {
			AtomicInteger counted = Objects.requireNonNullElseGet(known, AtomicInteger::new);
			counted.incrementAndGet();
			return counted;
		});
		// Only the last record of a tenant takes the map's lock.
		delivery.onEnd(() -> {
			if (count.decrementAndGet() == 0) {
				this.unfinished.computeIfPresent(tenant, (same, known) -> (known.get() > 0) ? known : null);
			}
		});
	}

	public boolean isBufferCrowded() {
		return this.dispatcher.buffered() >= this.crowdedThreshold;
	}

	/**
	 * Whether a record should move. Call it on the thread of its consumer.
	 * @param isCounted whether {@link #count} was already called for the record
	 * @param isOfSlowLane whether the whole lane delays other lanes
	 * @param circuit knows the tenants that an outage has paused
	 */
	boolean isSurplus(Delivery delivery, boolean isCounted, boolean isOfSlowLane, Circuit circuit, long nowNanos) {
		String tenant = delivery.tenant();
		int records = recordsWith(delivery, isCounted);
		if (exceedsPace(delivery, records)) {
			return true;
		}
		boolean isTooMany = records > this.maxUnfinished;
		boolean isNearlyFull = isNearlyFull(delivery);
		if (!isTooMany && !isNearlyFull && !isOfSlowLane && !this.policy.isMoving(tenant)) {
			return false;
		}
		return this.policy.isSurplus(tenant,
				compare(circuit, nowNanos).assess(tenant, isTooMany, this.policy.isMoving(tenant)), delivery,
				isNearlyFull, isOfSlowLane, nowNanos);
	}

	/**
	 * Whether the pace of its tenant keeps a record from starting soon. No comparison is
	 * needed for that, and none would find a tenant that has never had a slot.
	 * @param records the tenant's unfinished records, including this one
	 */
	private boolean exceedsPace(Delivery delivery, int records) {
		TenantPace pace = this.paces.of(delivery.tenant());
		TenantHold hold = pace.hold();
		if (hasNoEnd(hold)) {
			return true;
		}
		Double rate = pace.rate();
		if (rate != null && records > 1 + rate * KEPT_SECONDS) {
			return true;
		}
		return (hold == TenantHold.BUSY || hold == TenantHold.RATE) && (records > this.maxUnfinished
				|| delivery.range().window().isSoonFull() || delivery.range().memory().isNearlySpent());
	}

	/** Whether an operator or a rate of zero holds a tenant. */
	boolean isStopped(String tenant) {
		return hasNoEnd(this.paces.of(tenant).hold());
	}

	private static boolean hasNoEnd(@Nullable TenantHold hold) {
		return hold == TenantHold.PAUSE || hold == TenantHold.ZERO_RATE;
	}

	/** Whether any tenant may be held, so that queued records may have become surplus. */
	public boolean hasPaces() {
		return !this.paces.areAllFree();
	}

	/** Whether a record of a paused tenant should move. Its call time does not matter. */
	boolean isSurplusInOutage(Delivery delivery, boolean isCounted) {
		return recordsWith(delivery, isCounted) > this.maxUnfinished || isNearlyFull(delivery);
	}

	private int recordsWith(Delivery delivery, boolean isCounted) {
		AtomicInteger count = this.unfinished.get(delivery.tenant());
		return ((count != null) ? count.get() : 0) + (isCounted ? 0 : 1);
	}

	private boolean isNearlyFull(Delivery delivery) {
		return isBufferCrowded() || delivery.range().window().isSoonFull();
	}

	/**
	 * Paused tenants are left out, or their quick failures would make all others slow.
	 */
	private TenantComparison compare(Circuit circuit, long nowNanos) {
		TenantComparison current = this.comparison;
		if (current == null || nowNanos - current.takenNanos() >= SurplusPolicy.COMPARE_NANOS) {
			List<ShareLoad> loads = this.dispatcher.shares()
				.stream()
				.filter((load) -> circuit.letsStart(load.name()))
				.toList();
			this.policy.forgetOldMoves(nowNanos);
			current = new TenantComparison(loads, this.policy::isMoving, nowNanos);
			this.comparison = current;
		}
		return current;
	}

}
