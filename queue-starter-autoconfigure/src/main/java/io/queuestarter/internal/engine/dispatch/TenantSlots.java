package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;

/**
 * Counts the slots of each tenant that was recently active. From that usage it derives
 * the {@link SlotReserve}, the slots that large tenants must leave free for small
 * tenants. The {@link Dispatcher}'s lock guards all state.
 */
final class TenantSlots {

	/** A tenant without a task in flight for this time is forgotten. */
	private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(30);

	/**
	 * A tenant counts as new for this time. Its first calls may be slow, because they
	 * open connections.
	 */
	private static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Calls of this duration count as slow. With quicker calls the reserve need not grow,
	 * because a slot is soon free anyway.
	 */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final Slots<?> slots;

	private final LongSupplier nanoTime;

	private final Map<String, Tenant> tenants = new HashMap<>();

	/** Since when tenants have no task in flight, the longest first. */
	private final Map<String, Long> idle = new LinkedHashMap<>();

	/** The summed usage of the idle tenants that are no longer remembered by name. */
	private final SlotUsage forgotten;

	/**
	 * Call time of the tenant with the most slots, at the last update of the reserve.
	 */
	private double largestNanos;

	private SlotReserve reserve = SlotReserve.NONE;

	TenantSlots(Slots<?> slots, LongSupplier nanoTime) {
		this.slots = slots;
		this.nanoTime = nanoTime;
		this.forgotten = new SlotUsage(nanoTime.getAsLong());
	}

	int inFlight(String name) {
		Tenant tenant = this.tenants.get(name);
		return (tenant != null) ? tenant.usage.inFlight() : 0;
	}

	/** Changes the slots and starts of a tenant, and returns its slots. */
	int change(String name, int slotsAdded, int startsAdded) {
		long now = this.nanoTime.getAsLong();
		boolean wasAlone = this.tenants.size() == 1;
		SlotUsage usage = this.tenants.computeIfAbsent(name, (same) -> new Tenant(new SlotUsage(now), now)).usage;
		usage.update(usage.inFlight() + slotsAdded, startsAdded, now);
		if (usage.inFlight() > 0) {
			this.idle.remove(name);
		}
		else {
			this.idle.put(name, now);
			forgetIdle(now);
		}
		if (wasAlone && this.tenants.size() > 1) {
			// Reserve slots at once, or a slow tenant could take them all before the
			// next update.
			this.reserve = new SlotReserve(1, true, 0, false);
		}
		return usage.inFlight();
	}

	private void forgetIdle(long nowNanos) {
		Iterator<Map.Entry<String, Long>> longest = this.idle.entrySet().iterator();
		while (longest.hasNext()) {
			Map.Entry<String, Long> next = longest.next();
			if (this.idle.size() <= TenantLoad.MAX_IDLE_TENANTS && nowNanos - next.getValue() < RECENT_NANOS) {
				return;
			}
			SlotUsage usage = Objects.requireNonNull(this.tenants.remove(next.getKey())).usage;
			this.forgotten.at(nowNanos).addSlots(slotsNeeded(usage.at(nowNanos)));
			longest.remove();
		}
	}

	/** Recalculates the reserve from the usage. Call it several times a second. */
	void updateReserve() {
		long now = this.nanoTime.getAsLong();
		forgetIdle(now);
		List<SlotUsage> all = this.tenants.values().stream().map((tenant) -> tenant.usage.at(now)).toList();
		this.largestNanos = all.stream()
			.max(Comparator.comparingDouble(SlotUsage::slots))
			.map((usage) -> usage.callTime().recentNanos())
			.orElse(0.0);
		this.reserve = SlotReserve.of(all.stream().mapToDouble(this::slotsNeeded).sorted().toArray(),
				this.forgotten.at(now).slots(), this.slots.limit(), this.largestNanos >= SLOW_NANOS);
	}

	/**
	 * The slots that a tenant needs. If the largest tenant's calls are slow and take over
	 * twice as long as this tenant's, this tenant needs its average slots, even between
	 * two bursts. Otherwise it needs the larger of its current and average slots, or none
	 * if it is idle.
	 */
	private double slotsNeeded(SlotUsage usage) {
		boolean isKept = this.largestNanos >= SLOW_NANOS && 2 * usage.callTime().recentNanos() < this.largestNanos;
		if (isKept) {
			return usage.slots();
		}
		// Slow calls often end together. The average keeps their tenant from seeming
		// small at that moment.
		return (usage.inFlight() > 0) ? Math.max(usage.inFlight(), usage.slots()) : 0;
	}

	/** A tenant may take a free slot if it has fewer slots than this number. */
	int bound() {
		return this.reserve.bound(this.slots.limit(), this.slots.unused());
	}

	/** Number of free slots that large tenants may have to leave free. */
	int reserved() {
		return Math.min(this.slots.unused(), this.reserve.slots(this.slots.limit()));
	}

	List<TenantLoad> loads(ToIntFunction<String> waiting) {
		long now = this.nanoTime.getAsLong();
		List<TenantLoad> loads = new ArrayList<>(this.tenants.size());
		this.tenants.forEach((name, tenant) -> {
			SlotUsage usage = tenant.usage.at(now);
			loads.add(new TenantLoad(name, usage.inFlight(), waiting.applyAsInt(name), usage.slots(), usage.callTime(),
					now - tenant.firstNanos < NEW_NANOS, usage.perSecond()));
		});
		return loads;
	}

	private record Tenant(SlotUsage usage, long firstNanos) {

	}

}
