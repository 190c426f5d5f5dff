package io.queuestarter.internal.engine.admission;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import io.queuestarter.internal.engine.dispatch.CallTime;
import io.queuestarter.internal.engine.dispatch.ShareLoad;

/**
 * A snapshot that compares the active tenants of a lane: which are large, slow or
 * overloaded. The {@link SurplusPolicy} uses the result to decide whose records move to
 * the side topic. Calls count as much quicker than others if they take less than a
 * quarter of the time. <em>Thread-safe.</em>
 */
final class TenantComparison {

	/** A tenant with more than one in this many of the used slots is large. */
	private static final int ONE_IN = 50;

	/** Fewer waiting records are no backlog. */
	private static final int BACKLOG = 8;

	/** Quicker calls free the buffer about as soon as a move would. */
	private static final long NOTICEABLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Such calls are slow whatever the other tenants do. */
	private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final Map<String, ShareLoad> loads;

	private final long takenNanos;

	private final double largeSlots;

	private final Optional<CallTime> quickest;

	/**
	 * Tenants whose records are being moved, large tenants with waiting records, and
	 * small tenants with more waiting than running records.
	 */
	private final List<ShareLoad> overloaded;

	private final double maxOverloadedSlots;

	/** Caches the results of {@link #slowerThan}. */
	private final Map<CallTime, Long> slower = new ConcurrentHashMap<>();

	TenantComparison(List<ShareLoad> all, Predicate<String> isMoving, long nowNanos) {
		this.loads = all.stream().collect(Collectors.toMap(ShareLoad::name, Function.identity()));
		this.takenNanos = nowNanos;
		this.largeSlots = all.stream().mapToDouble(ShareLoad::slots).sum() / ONE_IN;
		this.quickest = all.stream()
			.filter((load) -> !load.isNew() || load.inFlight() == 0)
			.map(ShareLoad::callTime)
			.min(Comparator.comparingDouble((time) -> time.recentNanos() + time.usualNanos()));
		this.overloaded = all.stream()
			.filter((load) -> isMoving.test(load.name()) || load.waiting() > (isLarge(load) ? 0 : load.inFlight()))
			.toList();
		this.maxOverloadedSlots = this.overloaded.stream().mapToDouble(ShareLoad::slots).max().orElse(0);
	}

	long takenNanos() {
		return this.takenNanos;
	}

	/**
	 * Compares a tenant with the others. The components of the result are, in order:
	 * <ul>
	 * <li>It has more unfinished records than allowed.</li>
	 * <li>It delays others.</li>
	 * <li>It is slow, has just moved records and has more waiting, so its new records
	 * move, too.</li>
	 * <li>Its backlog may soon be gone: it is much quicker than an overloaded tenant, or
	 * only as slow as all others.</li>
	 * <li>It is behind.</li>
	 * <li>A further tenant is active, besides this tenant and those slower tenants.</li>
	 * </ul>
	 * <p>
	 * The first three are reasons to move its records, and are false while it is too new
	 * to judge.
	 */
	SurplusPolicy.Assessment assess(String tenant, boolean hasTooMany, boolean isMoving) {
		ShareLoad load = loadOf(tenant);
		boolean isKnown = !isUndecided(load);
		long slowerTenants = slowerThan(load);
		// A quicker tenant may lie unread behind the backlogs of equal tenants.
		boolean hidesOthers = load.callTime().recentNanos() >= NOTICEABLE_NANOS
				&& load.waiting() >= (isMoving ? 1 : BACKLOG);
		boolean isAmongEquals = hidesOthers && !hasTooMany && !isSlow(load) && slowerTenants == 0;
		return new SurplusPolicy.Assessment(isKnown && hasTooMany, isKnown && (delaysOthers(load) || hidesOthers),
				isKnown && isMoving && load.waiting() > 0 && (isSlow(load) || hidesOthers),
				(slowerTenants > 0 || isAmongEquals) && load.callTime().usualNanos() < SLOW_NANOS, isBehind(load),
				!isAmongEquals && this.loads.size() > slowerTenants + 1);
	}

	/** A tenant that has not had a slot lately counts as new. */
	private ShareLoad loadOf(String tenant) {
		ShareLoad load = this.loads.get(tenant);
		return (load != null) ? load : new ShareLoad(tenant, 0, 0, 0, CallTime.NONE, true, 0);
	}

	private boolean isLarge(ShareLoad load) {
		return load.slots() > this.largeSlots;
	}

	/** Whether the calls of another tenant are much quicker. */
	private boolean isSlow(ShareLoad load) {
		return this.quickest.filter((time) -> time.isQuickerThan(load.callTime())).isPresent();
	}

	/**
	 * Whether a tenant is slow and fills the buffer or window, with waiting records or
	 * with many running records.
	 */
	private boolean delaysOthers(ShareLoad load) {
		return isSlow(load) && (load.waiting() > 0 || isLarge(load));
	}

	/**
	 * Whether a tenant is too new to judge, because it may yet turn out to be quicker
	 * than an overloaded tenant.
	 */
	private boolean isUndecided(ShareLoad load) {
		return load.isNew() && (!this.loads.containsKey(load.name())
				|| this.overloaded.stream().anyMatch((other) -> !other.name().equals(load.name())));
	}

	/** Number of overloaded tenants whose calls are much slower. */
	private long slowerThan(ShareLoad load) {
		return this.slower.computeIfAbsent(load.callTime(),
				(time) -> this.overloaded.stream().filter((other) -> time.isQuickerThan(other.callTime())).count());
	}

	/**
	 * Whether more of a tenant's records wait than run, although it has at least half as
	 * many slots as any overloaded tenant.
	 */
	private boolean isBehind(ShareLoad load) {
		return load.waiting() > load.inFlight() && this.maxOverloadedSlots <= 2 * load.slots();
	}

}
