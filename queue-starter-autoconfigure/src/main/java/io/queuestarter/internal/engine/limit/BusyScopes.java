package io.queuestarter.internal.engine.limit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.RefusalLimit;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * Limits the records in flight of a {@link Scope} after its service has refused records
 * as busy. Each tenant, circuit key, and tenant within a key has its own limit, so one
 * busy service does not slow the rest of the lane. A limit falls with refusals, rises
 * with successes, and ends a minute after the last refusal. <em>Thread-safe.</em>
 */
public final class BusyScopes implements Limit.Sorting<Delivery> {

	/**
	 * After so many refusals in a row, a scope makes only one call a second, as a trial.
	 */
	public static final int MAX_CONSECUTIVE_REFUSALS = 50;

	/** After this time without a refusal, a scope has no limit of its own any more. */
	private static final long EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(1);

	/**
	 * The records that may have crashed the process run oldest first, so one without a
	 * slot would delay those of all other scopes.
	 */
	private static final Object SUSPECT = new Object();

	private final BriefLock lock = new BriefLock();

	private final Dispatcher<Delivery> dispatcher;

	private final Circuits circuits;

	/** Changed under the lock, but can be read without it. */
	private final Map<Scope, Busy> scopes = new ConcurrentHashMap<>();

	BusyScopes(Dispatcher<Delivery> dispatcher, Circuits circuits) {
		this.dispatcher = dispatcher;
		this.circuits = circuits;
	}

	@Override
	public @Nullable Object kindOf(Delivery delivery) {
		return delivery.range().suspects().exist() ? SUSPECT : null;
	}

	/**
	 * The limit of a circuit key replaces those of its tenants, unless a tenant is held
	 * or runs only trials. An outage pause replaces all, because it has its own trials.
	 */
	@Override
	public @Nullable Grant grant(Line line) {
		if (this.scopes.isEmpty() || this.circuits.isPaused(line.scope())) {
			return null;
		}
		Busy own = this.scopes.get(line.scope());
		Busy ofKey = this.scopes.get(line.scope().wider());
		Busy busy = (ofKey == null || (own != null && own.isStrict)) ? own : ofKey;
		if (busy == null) {
			return null;
		}
		int slots = Math.max(busy.slots, (line.kind() == SUSPECT) ? 1 : 0);
		// Each start is asked for, because the next refusal may come at any time.
		return new Grant(Math.min(1, slots - this.dispatcher.usage().slotsOf(busy.scope)),
				busy.scope.isWholeTenant() ? Obstacle.SCOPE_SLOTS : Obstacle.BUSY, busy.scope);
	}

	public int size() {
		return this.scopes.size();
	}

	public boolean has(Scope scope) {
		return this.scopes.containsKey(scope);
	}

	/**
	 * Counts a refusal, and returns the scope's refusals in a row, up to their maximum.
	 */
	public int countRefusal(Scope scope, long nowNanos) {
		return this.lock.get(() -> {
			Busy busy = this.scopes.computeIfAbsent(scope,
					(same) -> new Busy(scope, this.dispatcher.batchSize(), nowNanos));
			busy.lastRefusalNanos = nowNanos;
			busy.consecutiveRefusals = Math.min(MAX_CONSECUTIVE_REFUSALS, busy.consecutiveRefusals + 1);
			return busy.consecutiveRefusals;
		});
	}

	/**
	 * Lowers the limit of a scope after {@link #countRefusal}.
	 * @param isByResource whether a bounded resource of this process has refused, and not
	 * a service
	 */
	public void lower(Scope scope, boolean isByResource, long nowNanos) {
		int inFlight = this.dispatcher.inFlight(scope);
		boolean hasWaiting = this.dispatcher.usage().hasWaiting(scope);
		change(scope, (busy) -> {
			int used = Math.min(busy.limit.tasks(), Math.max(RefusalLimit.MIN_ASSUMED_IN_FLIGHT, inFlight));
			busy.limit.refused(isByResource, used, inFlight, nowNanos);
			busy.limit.forgetSuccesses();
			busy.refusedSlots += (hasWaiting && !isByResource) ? 1 : 0;
			busy.awaitsTrial = busy.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS;
		});
	}

	/** Gives a scope no slot until a time, if it has a limit. */
	public void holdUntil(Scope scope, long untilNanos) {
		change(scope, (busy) -> {
			if (busy.heldUntilNanos == null || untilNanos - busy.heldUntilNanos > 0) {
				busy.heldUntilNanos = untilNanos;
			}
		});
	}

	/** Raises the limit of a scope, if it has one. */
	public void succeeded(Scope scope) {
		change(scope, (busy) -> {
			busy.consecutiveRefusals = 0;
			busy.awaitsTrial = false;
			busy.refusedSlots = 0;
			busy.limit.succeeded(Integer.MAX_VALUE);
		});
	}

	/**
	 * Lets due trials start, and removes the limits that have expired or whose circuit is
	 * paused. The caller must have the gate asked again.
	 * @return the scopes whose limit was removed
	 */
	public List<Scope> update(long nowNanos) {
		List<Scope> forgotten = new ArrayList<>();
		this.lock.run(() -> this.scopes.values().forEach((busy) -> {
			long sinceRefusal = nowNanos - busy.lastRefusalNanos;
			busy.refusedSlots = 0;
			busy.awaitsTrial &= sinceRefusal < OutagePause.TRIAL_INTERVAL_NANOS;
			if (busy.heldUntilNanos != null && nowNanos - busy.heldUntilNanos >= 0) {
				busy.heldUntilNanos = null;
			}
			busy.publish();
			if (isKeyPaused(busy.scope) || (busy.heldUntilNanos == null && sinceRefusal >= EXPIRY_NANOS)) {
				this.scopes.remove(busy.scope);
				forgotten.add(busy.scope);
			}
		}));
		return forgotten;
	}

	/** Whether the circuit key of a scope is in an outage pause. */
	public boolean isKeyPaused(Scope scope) {
		return scope.key() != null && this.circuits.isPaused(scope);
	}

	private void change(Scope scope, Consumer<Busy> change) {
		Busy busy = this.scopes.get(scope);
		// While a scope has slots, the next start or end applies its limit.
		if (busy != null && this.lock.get(() -> {
			boolean hadNone = busy.slots == 0;
			change.accept(busy);
			busy.publish();
			return hadNone != (busy.slots == 0);
		})) {
			this.dispatcher.recheck(scope);
		}
	}

	/** The limit of one scope. The lock guards all changes. */
	private static final class Busy {

		private final Scope scope;

		private final int batchSize;

		private final RefusalLimit limit;

		private long lastRefusalNanos;

		private int consecutiveRefusals;

		/**
		 * The slots of the calls that were refused beside a backlog, since the last
		 * success or update. They stay free, because a refusal takes no time, and the
		 * whole backlog would be tried.
		 */
		private int refusedSlots;

		/**
		 * Whether it has no slot until its next trial, a second after its last refusal.
		 */
		private boolean awaitsTrial;

		/** The end of a delay in which it has no slot, or null. */
		private @Nullable Long heldUntilNanos;

		/** Volatile; whether it is held, or runs only trials. */
		private volatile boolean isStrict;

		/** Volatile; the slots that it may have. */
		private volatile int slots = Integer.MAX_VALUE;

		Busy(Scope scope, int batchSize, long nowNanos) {
			this.scope = scope;
			this.batchSize = batchSize;
			this.limit = new RefusalLimit(Integer.MAX_VALUE, batchSize, nowNanos);
		}

		void publish() {
			boolean runsTrials = this.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS;
			this.isStrict = this.heldUntilNanos != null || runsTrials;
			this.slots = (this.awaitsTrial || this.heldUntilNanos != null) ? 0
					: Math.max(0, (runsTrials ? this.batchSize : this.limit.tasks()) - this.refusedSlots);
		}

	}

}
