package io.queuestarter.internal.engine.limit;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.gate.Usage;

/**
 * Keeps a quarter of the slots from tenants whose calls may hang. A tenant is
 * <em>silent</em> while it has more slots than its successes justify, and after a timeout
 * until its next success. Once silent tenants have three quarters of the slots, they must
 * wait. So a new tenant can always start one call, and gets more with each success. The
 * dispatcher's lock guards all changes.
 */
/*
 * The dispatcher's reserve cannot do this. It is for tenants that were recently active,
 * and a tenant that has just begun to hang is small enough to take it.
 */
public final class SilentTenants<T> implements Limit.Counting<T> {

	/** Below this limit no slot is kept, because even one would be a large part. */
	private static final int MIN_LIMIT = 4;

	/** A tenant without a call for this time after its timeout counts as new. */
	private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

	private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Limits memory. Further tenants count as new as soon as they have no call. */
	private static final int MAX_TENANTS = 1_000;

	private final Dispatcher<T> dispatcher;

	private final Usage usage;

	private final Predicate<? super T> hasSucceeded;

	private final LongSupplier nanoTime;

	private final Map<String, Tenant> tenants = new ConcurrentHashMap<>();

	/** The slots of all silent tenants. */
	private int slots;

	/** Whether they had all the slots that they may have, at the last change. */
	private boolean wasFull;

	/** The first {@link #update} since they have had them, or null. */
	private @Nullable Long fullSinceNanos;

	/** Whether they have been waiting for at least a second. */
	private boolean isLasting;

	public SilentTenants(Dispatcher<T> dispatcher, Predicate<? super T> hasSucceeded, LongSupplier nanoTime) {
		this.dispatcher = dispatcher;
		this.usage = dispatcher.usage();
		this.hasSucceeded = hasSucceeded;
		this.nanoTime = nanoTime;
	}

	@Override
	public @Nullable Grant grant(Line line) {
		int limit = this.usage.limit();
		if (limit < MIN_LIMIT) {
			return null;
		}
		Tenant tenant = isFull() ? this.tenants.get(line.scope().name()) : null;
		if (tenant != null && tenant.isSilent()) {
			return new Grant(0, (tenant.hangs || this.isLasting) ? Obstacle.SILENCE : Obstacle.BRIEF_SILENCE,
					Scope.LANE);
		}
		// One start can make a tenant silent with all its slots. So only few starts may
		// go
		// unasked, unless all slots in use are fewer than the silent ones may be.
		int most = limit - limit / 4;
		int starts = Math.max(most - this.usage.slotsOf(Scope.LANE), Math.min(most - this.slots, limit / 16));
		return new Grant(Math.max(1, starts), Obstacle.SILENCE, Scope.LANE);
	}

	/**
	 * Silent tenants go on only when a sixteenth of the limit is free again, so that
	 * their lines do not open and close with each call.
	 */
	private boolean isFull() {
		int limit = this.usage.limit();
		return limit >= MIN_LIMIT && this.slots >= limit - limit / 4 - (this.wasFull ? limit / 16 : 0);
	}

	@Override
	public void started(Line line, T task, boolean wasHeld) {
		Tenant tenant = uncount(line.scope().name());
		tenant.inFlight++;
		count(tenant);
	}

	/**
	 * A success justifies twice the slots that its tenant has, but only while the tenant
	 * needs more.
	 */
	@Override
	public void ended(Line line, T task) {
		boolean hasWaiting = this.usage.hasWaiting(line.scope().share());
		Tenant tenant = uncount(line.scope().name());
		if (this.hasSucceeded.test(task)) {
			tenant.justified = hasWaiting ? Math.max(tenant.justified, 2 * tenant.inFlight) : tenant.inFlight;
			tenant.hangs = false;
		}
		tenant.inFlight--;
		count(tenant);
		if (tenant.inFlight == 0 && (!(hasWaiting || tenant.hangs) || this.tenants.size() > MAX_TENANTS)) {
			this.tenants.remove(line.scope().name());
		}
	}

	/**
	 * Notes the timeout of a call that still has its slot. Takes the lock.
	 * @return whether the tenant's last call has timed out, too
	 */
	boolean timedOut(String name) {
		return this.dispatcher.read(() -> {
			Tenant tenant = uncount(name);
			boolean hasHung = tenant.hangs;
			tenant.justified = 0;
			tenant.hangs = true;
			tenant.timeoutNanos = this.nanoTime.getAsLong();
			count(tenant);
			return hasHung;
		});
	}

	private Tenant uncount(String name) {
		Tenant known = this.tenants.get(name);
		Tenant tenant = (known != null) ? known : this.tenants.computeIfAbsent(name, (same) -> new Tenant());
		this.slots -= tenant.silentSlots();
		return tenant;
	}

	private void count(Tenant tenant) {
		this.slots += tenant.silentSlots();
		noteFullness();
	}

	private void noteFullness() {
		this.wasFull = isFull();
		if (!this.wasFull) {
			this.fullSinceNanos = null;
			this.isLasting = false;
		}
	}

	/**
	 * Notes how long silent tenants have waited, and forgets those without a call. Takes
	 * the lock.
	 */
	void update() {
		this.dispatcher.change(() -> {
			long now = this.nanoTime.getAsLong();
			noteFullness();
			if (this.wasFull) {
				this.fullSinceNanos = Objects.requireNonNullElse(this.fullSinceNanos, now);
				this.isLasting = now - this.fullSinceNanos >= LASTING_NANOS;
			}
			this.tenants.entrySet()
				.removeIf((entry) -> entry.getValue().inFlight == 0
						&& (entry.getValue().hangs ? now - entry.getValue().timeoutNanos >= FORGET_NANOS
								: !this.usage.hasWaiting(Scope.ofTenant(entry.getKey()))));
		});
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
