package io.queuestarter.admission;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

import io.queuestarter.dispatch.TenantLoad;

/**
 * Which of the active tenants of a lane are large, slow or quick at one moment.
 * <em>Immutable.</em>
 */
final class TenantComparison {

	/** A tenant with less than one in this many of the used slots is never large. */
	private static final int PARTS = 50;

	private final Map<String, TenantLoad> loads;

	private final long takenNanos;

	private final double largeSlots;

	private final boolean hasSmall;

	private final double quickestNanos;

	/** Large tenants that have more records than slots. */
	private final List<TenantLoad> overloaded;

	TenantComparison(List<TenantLoad> all, Set<String> moving, long nowNanos) {
		DoubleSummaryStatistics slots = all.stream().mapToDouble(TenantLoad::slots).summaryStatistics();
		this.loads = all.stream().collect(Collectors.toMap(TenantLoad::name, Function.identity()));
		this.takenNanos = nowNanos;
		this.largeSlots = slots.getSum() / Math.min(PARTS, 2 * Math.max(1, all.size()));
		this.hasSmall = slots.getMin() < this.largeSlots;
		this.quickestNanos = all.stream()
			.filter((load) -> !load.isNew() || load.inFlight() == 0)
			.mapToDouble(TenantLoad::nanosPerTask)
			.min()
			.orElse(Double.MAX_VALUE);
		this.overloaded = all.stream()
			.filter((load) -> moving.contains(load.name()) || (isLarge(load) && load.waiting() > 0))
			.toList();
	}

	long takenNanos() {
		return this.takenNanos;
	}

	/** A tenant that has not had a slot lately counts as new. */
	TenantLoad of(String tenant) {
		TenantLoad load = this.loads.get(tenant);
		return (load != null) ? load : new TenantLoad(tenant, 0, 0, 0, 0, true);
	}

	private boolean isLarge(TenantLoad load) {
		return load.slots() > 0 && load.slots() >= this.largeSlots;
	}

	/** Whether the calls of another tenant are much quicker. */
	boolean isSlow(TenantLoad load) {
		return QuickBacklog.isQuicker(this.quickestNanos, load.nanosPerTask());
	}

	/** Whether a tenant is large, and a smaller or quicker one is active. */
	boolean delaysOthers(TenantLoad load) {
		return isLarge(load) && (this.hasSmall || isSlow(load));
	}

	/** Whether a tenant may yet turn out to be quicker than an overloaded one. */
	boolean isUndecided(TenantLoad load) {
		return load.isNew() && (!this.loads.containsKey(load.name())
				|| this.overloaded.stream().anyMatch((other) -> !other.name().equals(load.name())));
	}

	/** Number of overloaded tenants whose calls are much slower. */
	int slowerThan(TenantLoad load) {
		return (int) this.overloaded.stream()
			.filter((other) -> QuickBacklog.isQuicker(load.nanosPerTask(), other.nanosPerTask()))
			.count();
	}

	/**
	 * Whether more of its records wait than run, although it has its share of the slots.
	 */
	boolean isBehind(TenantLoad load) {
		return load.waiting() > load.inFlight()
				&& this.overloaded.stream().allMatch((other) -> other.slots() <= 2 * load.slots());
	}

	int size() {
		return this.loads.size();
	}

}
