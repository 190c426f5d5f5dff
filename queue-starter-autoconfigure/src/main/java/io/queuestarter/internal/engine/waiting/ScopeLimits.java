package io.queuestarter.internal.engine.waiting;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.dispatch.limit.RefusalLimit;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * Limits the records in flight of a {@linkplain ScopeId scope} after its service has
 * refused records as busy. A scope is a tenant, a circuit key, or a tenant within one
 * circuit key. Each has its own limit, so one busy service does not slow the rest of the
 * lane. A limit falls with refusals, rises with successes, and ends a minute after the
 * last refusal.
 * <p>
 * If a scope covers all records of a tenant (a <em>whole tenant</em>), the dispatcher
 * enforces its limit. The dispatcher does not know circuit keys. So for a circuit key, or
 * a tenant within a key, a {@link SlotGroup} parks the records above the limit.
 * <em>Thread-safe.</em>
 */
public final class ScopeLimits implements RecordHolder {

	/**
	 * After so many refusals in a row, a scope makes only one call a second, as a trial.
	 */
	public static final int MAX_CONSECUTIVE_REFUSALS = 50;

	/** After this time without a refusal, a scope has no limit of its own any more. */
	private static final long EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final BriefLock lock = new BriefLock();

	private final Dispatcher<Delivery> dispatcher;

	/**
	 * Decides if no limit applies here. A record waits in one group only, or two records
	 * could each hold the slot that the other needs.
	 */
	private final RecordHolder otherwise;

	private final Consumer<Delivery> dispatch;

	/** Changed under the lock, but can be read without it. */
	private final Map<ScopeId, Limit> limits = new ConcurrentHashMap<>();

	/** The values of {@code limits}, in an order that does not depend on hash codes. */
	private final List<Limit> oldestFirst = new CopyOnWriteArrayList<>();

	/**
	 * Task queues, by priority, for first attempts that were parked and may now run. Each
	 * takes turns with the task queues of the partitions.
	 */
	private final Map<Integer, TaskQueue<Delivery>> admittedQueues = new ConcurrentHashMap<>();

	ScopeLimits(Dispatcher<Delivery> dispatcher, RecordHolder otherwise, Consumer<Delivery> dispatch) {
		this.otherwise = otherwise;
		this.dispatcher = dispatcher;
		this.dispatch = dispatch;
	}

	public int size() {
		return this.limits.size();
	}

	public boolean has(ScopeId scope) {
		return this.limits.containsKey(scope);
	}

	/**
	 * Returns whether a queued record may start; otherwise it is parked. No limit applies
	 * in an outage pause, or during the search for a record that crashes the process,
	 * because both choose their records themselves.
	 */
	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		Circuit circuit = request.circuit();
		if (this.limits.isEmpty() || circuit.pauseOf(delivery.tenantOrNull()).isPaused()
				|| delivery.range().suspects().exist()) {
			return this.otherwise.admitOrPark(request);
		}
		return this.lock.get(() -> applyGroupLimit(delivery, circuit))
			.orElseGet(() -> this.otherwise.admitOrPark(request));
	}

	/**
	 * Returns whether a record may start, or nothing if no slot group limits it. Whole
	 * tenants are left to the dispatcher, so at most two limits apply, listed in this
	 * order: that of the record's tenant within its circuit key, and that of the entire
	 * key. If both exist, the key's limit is used, unless the tenant is held or runs only
	 * trials.
	 */
	private Optional<Boolean> applyGroupLimit(Delivery delivery, Circuit circuit) {
		List<Limit> applicable = ScopeId.narrowestOf(delivery, circuit)
			.withWiderBelowLane()
			.stream()
			.filter((scope) -> scope.wholeTenant() == null)
			.map(this.limits::get)
			.filter(Objects::nonNull)
			.toList();
		if (applicable.isEmpty()) {
			return Optional.empty();
		}
		Limit chosen = applicable.get(applicable.get(0).isStrict() ? 0 : applicable.size() - 1);
		applicable.stream().filter((limit) -> limit != chosen).forEach((limit) -> limit.group.release(delivery));
		return Optional.of(chosen.group.admitOrPark(delivery, chosen.slots()));
	}

	/**
	 * Counts a refusal, and returns the scope's refusals in a row, up to their maximum.
	 */
	public int countRefusal(ScopeId scope, long nowNanos) {
		return this.lock.get(() -> {
			Limit limit = this.limits.computeIfAbsent(scope, (same) -> create(scope, nowNanos));
			limit.lastRefusalNanos = nowNanos;
			limit.consecutiveRefusals = Math.min(MAX_CONSECUTIVE_REFUSALS, limit.consecutiveRefusals + 1);
			return limit.consecutiveRefusals;
		});
	}

	private Limit create(ScopeId scope, long nowNanos) {
		Limit limit = new Limit(scope, this.dispatcher.batchSize(), nowNanos);
		// A new slot group must count the records that are running already. For a whole
		// tenant, the dispatcher counts them.
		if (scope.wholeTenant() == null) {
			this.dispatcher.forEachInFlight((delivery) -> {
				Attempt attempt = delivery.attempt();
				if (attempt != null
						&& ScopeId.narrowestOf(delivery, attempt.circuit()).withWiderBelowLane().contains(scope)) {
					limit.group.addRunning(delivery);
				}
			});
		}
		this.oldestFirst.add(limit);
		return limit;
	}

	/** The records in flight of a scope, including the one that was just refused. */
	public int inFlight(ScopeId scope) {
		String tenant = scope.wholeTenant();
		Limit limit = this.limits.get(scope);
		return (tenant != null) ? this.dispatcher.inFlight(tenant) : (limit != null) ? limit.group.usedSlots() + 1 : 1;
	}

	/**
	 * Lowers the limit of a scope after {@link #countRefusal}.
	 * @param isByResource whether a bounded resource of this process has refused, and not
	 * a service
	 */
	public void lower(ScopeId scope, Attempt refused, boolean isByResource, long nowNanos) {
		int inFlight = inFlight(scope);
		// Between two trials, a scope normally has no slot. In an outage pause it must
		// keep one, because StartCheck sees a record only once it has a slot. Only then
		// can the record test the service, or be parked for the pause.
		boolean mayWait = !refused.outagePause().isPaused();
		change(scope, (limit) -> {
			int used = Math.min(limit.refusalLimit.tasks(), Math.max(RefusalLimit.MIN_ASSUMED_IN_FLIGHT, inFlight));
			limit.refusalLimit.refused(isByResource, used, inFlight, nowNanos);
			limit.refusalLimit.forgetSuccesses();
			// The scope must also keep a slot in a crash search. The records that may
			// have crashed the process (suspects) run oldest first, so a suspect without
			// a slot would delay the later suspects of all tenants.
			if (refused.delivery().range().suspects().exist()) {
				limit.lastSuspectNanos = nowNanos;
			}
			boolean isInCrashSearch = nowNanos - limit.lastSuspectNanos < OutagePause.TRIAL_INTERVAL_NANOS;
			limit.awaitsTrial = mayWait && !isInCrashSearch && limit.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS;
		});
	}

	/** Gives a tenant within a circuit key no slot until a time, if it has a limit. */
	public void holdUntil(ScopeId scope, long untilNanos) {
		change(scope, (limit) -> {
			if (limit.heldUntilNanos == null || untilNanos - limit.heldUntilNanos > 0) {
				limit.heldUntilNanos = untilNanos;
			}
		});
	}

	/** Raises the limit of a scope, if it has one. */
	public void succeeded(ScopeId scope) {
		if (has(scope)) {
			change(scope, Limit::succeeded);
		}
	}

	/** Starts the records that wait for the limit of a scope, as far as they fit. */
	public void startWaiting(ScopeId scope) {
		Limit limit = this.limits.get(scope);
		if (limit != null) {
			startWaiting(limit);
		}
	}

	/**
	 * Lets due trials start, and removes the limits that have expired or whose circuit is
	 * paused.
	 * @return the scopes whose limit was removed
	 */
	public List<ScopeId> update(long nowNanos) {
		List<ScopeId> forgotten = new ArrayList<>();
		for (Limit each : this.oldestFirst) {
			boolean isPaused = each.scope.isKeyPaused();
			change(each.scope, (limit) -> {
				limit.group.forgetEnded();
				limit.awaitsTrial &= nowNanos - limit.lastRefusalNanos < OutagePause.TRIAL_INTERVAL_NANOS;
				if (limit.heldUntilNanos != null && nowNanos - limit.heldUntilNanos >= 0) {
					limit.heldUntilNanos = null;
				}
				if (isPaused || (limit.heldUntilNanos == null && nowNanos - limit.lastRefusalNanos >= EXPIRY_NANOS)) {
					this.limits.remove(limit.scope);
					this.oldestFirst.remove(limit);
					forgotten.add(limit.scope);
				}
			});
			startWaiting(each);
		}
		return forgotten;
	}

	/**
	 * Changes the limit of a scope, if it has a limit, and passes a tenant's limit on to
	 * the dispatcher.
	 */
	private void change(ScopeId scope, Consumer<Limit> change) {
		this.lock.run(() -> {
			Limit limit = this.limits.get(scope);
			String tenant = scope.wholeTenant();
			if (limit != null) {
				change.accept(limit);
			}
			if (tenant != null) {
				this.dispatcher.limit(tenant, (limit != null && has(scope)) ? limit.slots() : null);
			}
		});
	}

	private void startWaiting(Limit limit) {
		if (this.limits.get(limit.scope) == limit) {
			this.lock.get(() -> limit.group.admitNext(limit.slots())).forEach(this::dispatchAhead);
		}
		else {
			limit.group.removeWaiting().forEach(this.dispatch);
		}
	}

	/**
	 * Queues an admitted first attempt in a separate task queue. In the queue of its
	 * partition, it would wait behind the backlog of other scopes again, and leave its
	 * service idle. Retries, and the records of an ordered queue with batches, go to
	 * their usual task queue.
	 */
	private void dispatchAhead(Delivery delivery) {
		if (delivery.attempt() != null || (this.dispatcher.isOrdered() && this.dispatcher.batchSize() > 1)) {
			this.dispatch.accept(delivery);
		}
		else if (delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED)) {
			this.admittedQueues
				.computeIfAbsent(Objects.requireNonNull(delivery.queue()).rank(), this.dispatcher::openUnbuffered)
				.resubmit(delivery);
		}
	}

	int waiting() {
		return this.oldestFirst.stream().mapToInt((limit) -> limit.group.waiting()).sum();
	}

	/** The limit of one scope. The lock guards all state. */
	private static final class Limit {

		private final ScopeId scope;

		private final int batchSize;

		private final RefusalLimit refusalLimit;

		private final SlotGroup group = new SlotGroup(WaitReason.TENANT);

		private long lastRefusalNanos;

		/** Time of its last refusal in a partition with a crash search. */
		private long lastSuspectNanos;

		private int consecutiveRefusals;

		/**
		 * Whether the scope has no slot until its next trial, a second after its last
		 * refusal.
		 */
		private boolean awaitsTrial;

		/** The end of a delay in which the scope has no slot, or null. */
		private @Nullable Long heldUntilNanos;

		Limit(ScopeId scope, int batchSize, long nowNanos) {
			this.scope = scope;
			this.batchSize = batchSize;
			this.lastSuspectNanos = nowNanos - OutagePause.TRIAL_INTERVAL_NANOS;
			this.refusalLimit = new RefusalLimit(Integer.MAX_VALUE, batchSize, nowNanos);
		}

		void succeeded() {
			this.consecutiveRefusals = 0;
			this.awaitsTrial = false;
			this.refusalLimit.succeeded(Integer.MAX_VALUE);
		}

		boolean isStrict() {
			return this.heldUntilNanos != null || this.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS;
		}

		int slots() {
			return (this.awaitsTrial || this.heldUntilNanos != null) ? 0
					: (this.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS) ? this.batchSize
							: this.refusalLimit.tasks();
		}

	}

}
