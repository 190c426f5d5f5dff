package io.queuestarter.internal.engine.dispatch;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * Keeps a quarter of the slots from tenants whose calls may hang. A tenant is
 * <em>silent</em> while it has more slots than its successes justify, and after a timeout
 * until its next success. Once silent tenants have three quarters of the slots, they must
 * wait. So a new tenant can always start one call, and gets more with each success. The
 * {@link Dispatcher}'s lock guards all state.
 */
/*
 * The SlotReserve cannot do this. It is for tenants that were recently active, and a
 * tenant that has just begun to hang is small enough to take it.
 */
final class SilentTenants {

	/** Below this limit no slot is kept, because even one would be a large part. */
	private static final int MIN_LIMIT = 4;

	/** A tenant without a call for this time after its timeout counts as new. */
	private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

	private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Limits memory. Further tenants count as new as soon as they have no call. */
	private static final int MAX_TENANTS = 1_000;

	private final Map<String, Tenant> tenants = new LinkedHashMap<>();

	/** The slots of all silent tenants. */
	private int slots;

	/** Whether they have all the slots that they may have. */
	private boolean isFull;

	/** The first {@link #update} since {@link #isFull} was set, or null. */
	private @Nullable Long fullSinceNanos;

	/** Whether they have been waiting for at least a second. */
	private boolean isLasting;

	/** Returns null unless the tenant must wait. */
	@Nullable Wait waitOf(String name) {
		Tenant tenant = this.isFull ? this.tenants.get(name) : null;
		if (tenant == null || !tenant.isSilent()) {
			return null;
		}
		return (tenant.hangs || this.isLasting) ? Wait.LONG : Wait.SHORT;
	}

	void started(String name) {
		Tenant tenant = this.tenants.computeIfAbsent(name, (same) -> new Tenant());
		this.slots -= tenant.silentSlots();
		tenant.inFlight++;
		this.slots += tenant.silentSlots();
	}

	/**
	 * Notes a slot that is free again. A success justifies twice the slots that its
	 * tenant has, but only while the tenant needs more.
	 * @param hasWaiting whether further tasks of the tenant wait for a slot
	 */
	void ended(String name, boolean hasSucceeded, boolean hasWaiting) {
		Tenant tenant = this.tenants.computeIfAbsent(name, (same) -> new Tenant());
		this.slots -= tenant.silentSlots();
		if (hasSucceeded) {
			tenant.justified = hasWaiting ? Math.max(tenant.justified, 2 * tenant.inFlight) : tenant.inFlight;
			tenant.hangs = false;
		}
		tenant.inFlight--;
		this.slots += tenant.silentSlots();
		if (tenant.inFlight == 0 && (!(hasWaiting || tenant.hangs) || this.tenants.size() > MAX_TENANTS)) {
			this.tenants.remove(name);
		}
	}

	/**
	 * Notes the timeout of a call that still has its slot.
	 * @return whether the tenant's last call has timed out, too
	 */
	boolean timedOut(String name, long nowNanos) {
		Tenant tenant = this.tenants.computeIfAbsent(name, (same) -> new Tenant());
		boolean hasHung = tenant.hangs;
		this.slots -= tenant.silentSlots();
		tenant.justified = 0;
		tenant.hangs = true;
		tenant.timeoutNanos = nowNanos;
		this.slots += tenant.silentSlots();
		return hasHung;
	}

	/**
	 * Compares the slots of silent tenants with the limit. They go on only when a
	 * sixteenth of it is free again, because each change sorts all of them anew.
	 * @return whether they have begun or ceased to wait
	 */
	boolean compareWith(int limit) {
		boolean wasFull = this.isFull;
		this.isFull = limit >= MIN_LIMIT && this.slots >= limit - limit / 4 - (wasFull ? limit / 16 : 0);
		if (!this.isFull) {
			this.fullSinceNanos = null;
			this.isLasting = false;
		}
		return this.isFull != wasFull;
	}

	/** The tenants that may be silent. */
	List<String> names() {
		return List.copyOf(this.tenants.keySet());
	}

	/**
	 * Notes how long silent tenants have waited, and forgets those without a call.
	 * @return the tenants whose {@link #waitOf wait} may have changed
	 */
	List<String> update(Predicate<String> hasWaiting, long nowNanos) {
		if (this.isFull) {
			this.fullSinceNanos = Objects.requireNonNullElse(this.fullSinceNanos, nowNanos);
			this.isLasting = nowNanos - this.fullSinceNanos >= LASTING_NANOS;
		}
		List<String> all = names();
		this.tenants.entrySet()
			.removeIf((entry) -> entry.getValue().inFlight == 0 && (entry.getValue().hangs
					? nowNanos - entry.getValue().timeoutNanos >= FORGET_NANOS : !hasWaiting.test(entry.getKey())));
		return all;
	}

	/** How long a silent tenant will probably wait. */
	enum Wait {

		/** Its calls may yet succeed in a moment. */
		SHORT,

		/** Its calls are slow or hang, so the records behind its own should be read. */
		LONG

	}

	private static final class Tenant {

		private int inFlight;

		/** The slots that it may have without being silent. */
		private int justified;

		/** Whether a call has timed out, and none has succeeded since. */
		private boolean hangs;

		private long timeoutNanos;

		boolean isSilent() {
			return this.hangs || this.inFlight > this.justified;
		}

		int silentSlots() {
			return isSilent() ? this.inFlight : 0;
		}

	}

}
