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
 * Limits the records in flight of a {@link Caller} after its service has refused records
 * as busy. A caller is a tenant, a circuit key, or a tenant within one circuit key. Each
 * has its own limit, so one busy service does not slow the rest of the lane. A limit
 * falls with refusals, rises with successes, and ends a minute after the last refusal.
 * <p>
 * If a caller covers all records of a tenant (a <em>whole tenant</em>), the dispatcher
 * enforces its limit. The dispatcher does not know circuit keys. So for a circuit key, or
 * a tenant within a key, a {@link SlotGroup} parks the records above the limit.
 * <em>Thread-safe.</em>
 */
public final class CallerLimits implements RecordHolder {

	/**
	 * After so many refusals in a row, a caller runs only one record a second, as a
	 * trial.
	 */
	private static final int MAX_CONSECUTIVE_REFUSALS = 50;

	/** After this time without a refusal, a caller has no limit of its own any more. */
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
	private final Map<Caller, Limit> limits = new ConcurrentHashMap<>();

	/** The values of {@code limits}, in an order that does not depend on hash codes. */
	private final List<Limit> oldestFirst = new CopyOnWriteArrayList<>();

	/**
	 * Task queues, by priority, for first attempts that were parked and may now run. Each
	 * takes turns with the task queues of the partitions.
	 */
	private final Map<Integer, TaskQueue<Delivery>> admittedQueues = new ConcurrentHashMap<>();

	CallerLimits(Dispatcher<Delivery> dispatcher, RecordHolder otherwise, Consumer<Delivery> dispatch) {
		this.otherwise = otherwise;
		this.dispatcher = dispatcher;
		this.dispatch = dispatch;
	}

	public int size() {
		return this.limits.size();
	}

	public boolean has(Caller caller) {
		return this.limits.containsKey(caller);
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
	 * key. If both exist, the key's limit is used, unless the tenant runs only trials.
	 */
	private Optional<Boolean> applyGroupLimit(Delivery delivery, Circuit circuit) {
		List<Limit> applicable = Caller.of(delivery, circuit)
			.withWider()
			.stream()
			.filter((caller) -> caller.wholeTenant() == null)
			.map(this.limits::get)
			.filter(Objects::nonNull)
			.toList();
		if (applicable.isEmpty()) {
			return Optional.empty();
		}
		Limit chosen = applicable
			.get((applicable.get(0).consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS) ? 0 : applicable.size() - 1);
		applicable.stream().filter((limit) -> limit != chosen).forEach((limit) -> limit.group.release(delivery));
		return Optional.of(chosen.group.admitOrPark(delivery, chosen.slots()));
	}

	/** Counts a refusal, and returns whether the caller is down to one trial a second. */
	public boolean noteRefusal(Caller caller, long nowNanos) {
		return this.lock.get(() -> {
			Limit limit = this.limits.computeIfAbsent(caller, (same) -> create(caller, nowNanos));
			limit.lastRefusalNanos = nowNanos;
			limit.consecutiveRefusals = Math.min(MAX_CONSECUTIVE_REFUSALS, limit.consecutiveRefusals + 1);
			return limit.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS;
		});
	}

	private Limit create(Caller caller, long nowNanos) {
		Limit limit = new Limit(caller, nowNanos);
		// A new slot group must count the records that are running already. For a whole
		// tenant, the dispatcher counts them.
		if (caller.wholeTenant() == null) {
			this.dispatcher.forEachInFlight((delivery) -> {
				Attempt attempt = delivery.attempt();
				if (attempt != null && Caller.of(delivery, attempt.circuit()).withWider().contains(caller)) {
					limit.group.addRunning(delivery);
				}
			});
		}
		this.oldestFirst.add(limit);
		return limit;
	}

	/** The records in flight of a caller, including the one that was just refused. */
	public int inFlight(Caller caller) {
		String tenant = caller.wholeTenant();
		Limit limit = this.limits.get(caller);
		return (tenant != null) ? this.dispatcher.inFlight(tenant) : (limit != null) ? limit.group.usedSlots() + 1 : 1;
	}

	/**
	 * Lowers the limit of a caller after {@link #noteRefusal}.
	 * @param isByResource whether a bounded resource of this process has refused, and not
	 * a service
	 */
	public void lower(Caller caller, Attempt refused, boolean isByResource, long nowNanos) {
		int inFlight = inFlight(caller);
		// Between two trials, a caller normally has no slot. In an outage pause it must
		// keep one, because StartCheck sees a record only once it has a slot. Only then
		// can the record test the service, or be parked for the pause.
		boolean mayWait = !refused.outagePause().isPaused();
		change(caller, (limit) -> {
			int used = Math.min(limit.refusalLimit.tasks(), Math.max(RefusalLimit.MIN_ASSUMED_IN_FLIGHT, inFlight));
			limit.refusalLimit.refused(isByResource, used, inFlight, nowNanos);
			limit.refusalLimit.forgetSuccesses();
			// The caller must also keep a slot in a crash search. The records that may
			// have crashed the process (suspects) run oldest first, so a suspect without
			// a slot would delay the later suspects of all tenants.
			if (refused.delivery().range().suspects().exist()) {
				limit.lastSuspectNanos = nowNanos;
			}
			boolean isInCrashSearch = nowNanos - limit.lastSuspectNanos < OutagePause.TRIAL_INTERVAL_NANOS;
			limit.awaitsTrial = mayWait && !isInCrashSearch && limit.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS;
		});
	}

	/** An attempt of a caller has ended, and was not refused. */
	public void ended(Caller caller, boolean isSuccess) {
		Limit limit = this.limits.get(caller);
		if (limit != null) {
			if (isSuccess) {
				change(caller, Limit::succeeded);
			}
			startWaiting(limit);
		}
	}

	/**
	 * Lets due trials start, and removes the limits that have expired or whose circuit is
	 * paused.
	 * @return the callers whose limit was removed
	 */
	public List<Caller> update(long nowNanos) {
		List<Caller> forgotten = new ArrayList<>();
		for (Limit each : this.oldestFirst) {
			boolean isPaused = each.caller.isPaused();
			change(each.caller, (limit) -> {
				limit.group.forgetEnded();
				limit.awaitsTrial &= nowNanos - limit.lastRefusalNanos < OutagePause.TRIAL_INTERVAL_NANOS;
				if (isPaused || nowNanos - limit.lastRefusalNanos >= EXPIRY_NANOS) {
					this.limits.remove(limit.caller);
					this.oldestFirst.remove(limit);
					forgotten.add(limit.caller);
				}
			});
			startWaiting(each);
		}
		return forgotten;
	}

	/**
	 * Changes the limit of a caller, if it has a limit, and passes a tenant's limit on to
	 * the dispatcher.
	 */
	private void change(Caller caller, Consumer<Limit> change) {
		this.lock.run(() -> {
			Limit limit = this.limits.get(caller);
			String tenant = caller.wholeTenant();
			if (limit != null) {
				change.accept(limit);
			}
			if (tenant != null) {
				this.dispatcher.limit(tenant, (limit != null && has(caller)) ? limit.slots() : null);
			}
		});
	}

	private void startWaiting(Limit limit) {
		if (this.limits.get(limit.caller) == limit) {
			this.lock.get(() -> limit.group.admitNext(limit.slots())).forEach(this::dispatchAhead);
		}
		else {
			limit.group.removeWaiting().forEach(this.dispatch);
		}
	}

	/**
	 * Queues an admitted first attempt in a separate task queue. In the queue of its
	 * partition, it would wait behind the backlog of other callers again, and leave its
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

	@Override
	public int waitingForRetry() {
		return this.oldestFirst.stream().mapToInt((limit) -> limit.group.waiting()).sum();
	}

	/** The limit of one caller. The lock guards all state. */
	private static final class Limit {

		private final Caller caller;

		private final RefusalLimit refusalLimit;

		private final SlotGroup group = new SlotGroup(WaitReason.TENANT);

		private long lastRefusalNanos;

		/** Time of its last refusal in a partition with a crash search. */
		private long lastSuspectNanos;

		private int consecutiveRefusals;

		/**
		 * Whether the caller has no slot until its next trial, a second after its last
		 * refusal.
		 */
		private boolean awaitsTrial;

		Limit(Caller caller, long nowNanos) {
			this.caller = caller;
			this.lastSuspectNanos = nowNanos - OutagePause.TRIAL_INTERVAL_NANOS;
			this.refusalLimit = new RefusalLimit(Integer.MAX_VALUE, nowNanos);
		}

		void succeeded() {
			this.consecutiveRefusals = 0;
			this.awaitsTrial = false;
			this.refusalLimit.succeeded(Integer.MAX_VALUE);
		}

		int slots() {
			return this.awaitsTrial ? 0
					: (this.consecutiveRefusals == MAX_CONSECUTIVE_REFUSALS) ? 1 : this.refusalLimit.tasks();
		}

	}

}
