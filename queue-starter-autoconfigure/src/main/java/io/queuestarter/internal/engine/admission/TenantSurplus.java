package io.queuestarter.internal.engine.admission;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.ShareLoad;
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
 * A tenant also has a surplus if the {@link SurplusPolicy} says so, or if its own
 * {@linkplain TenantPaces pace} holds or limits it. <em>Thread-safe.</em>
 */
public final class TenantSurplus {

	/** A tenant with a rate keeps the records of this time in the source partitions. */
	private static final double KEPT_SECONDS = 5;

	private final Dispatcher<?> dispatcher;

	private final TenantPaces paces;

	private final int maxSlotsPerTenant;

	/** Half of the records that one partition may buffer. */
	private final int crowdedThreshold;

	private final SurplusPolicy policy = new SurplusPolicy();

	/**
	 * Number of unfinished records in source partitions, for each tenant that has any.
	 */
	private final Map<String, AtomicInteger> unfinished = new ConcurrentHashMap<>();

	/**
	 * Unfinished records that one tenant may have. Volatile, because operators can change
	 * the slots.
	 */
	private volatile int maxUnfinished;

	/** Volatile; threads may race to replace it, because any recent sample will do. */
	private volatile @Nullable Sample sample;

	private TenantSurplus(QueueProperties settings, Dispatcher<?> dispatcher, TenantPaces paces) {
		this.dispatcher = dispatcher;
		this.paces = paces;
		this.maxSlotsPerTenant = limitOf(settings);
		this.crowdedThreshold = Math.max(1, settings.buffer().partition().maxRecords() / 2);
		resize(settings.dispatch().maxInFlight());
	}

	/**
	 * Creates the instance for a lane, or returns {@code null} without
	 * {@code tenant-header} or with ordering.
	 */
	public static @Nullable TenantSurplus of(QueueProperties settings, Dispatcher<?> dispatcher,
			@Nullable TenantPaces paces) {
		return (paces != null && !settings.isOrdered()) ? new TenantSurplus(settings, dispatcher, paces) : null;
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
	 */
	boolean isSurplus(Delivery delivery, boolean isCounted, boolean isOfSlowLane, long nowNanos) {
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
		ShareLoad load = loadOf(tenant, nowNanos);
		if (load != null && SurplusPolicy.isSlow(load)) {
			return this.policy.isSurplus(load, delivery, isTooMany || isNearlyFull || isOfSlowLane, nowNanos);
		}
		// A slow lane may consist of many small tenants. So a tenant of such a lane
		// stays only if it has proved quick.
		return (isTooMany && load != null)
				|| (isOfSlowLane && (load == null || load.isNew() || load.waiting() > load.perSecond()));
	}

	/**
	 * Whether the pace of its tenant keeps a record from starting soon. Its load does not
	 * show that, if it has never had a slot.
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

	/** Returns null unless the tenant has had a slot lately. */
	private @Nullable ShareLoad loadOf(String tenant, long nowNanos) {
		Sample current = this.sample;
		if (current == null || nowNanos - current.takenNanos() >= SurplusPolicy.SAMPLE_NANOS) {
			this.policy.forgetOldMoves(nowNanos);
			current = new Sample(
					this.dispatcher.shares().stream().collect(Collectors.toMap(ShareLoad::name, (load) -> load)),
					nowNanos);
			this.sample = current;
		}
		return current.loads().get(tenant);
	}

	private record Sample(Map<String, ShareLoad> loads, long takenNanos) {

	}

}
