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
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.dispatch.limit.RefusalLimit;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * Limits the records in flight of each {@link Caller} that was refused lately. The
 * dispatcher enforces the limit of a whole tenant. It does not know circuit keys, so
 * other callers wait in a {@link SlotGroup}. <em>Thread-safe.</em>
 */
public final class CallerLimits {

	/** After so many refusals in a row, a caller tries one record a second. */
	private static final int MOST_IN_A_ROW = 50;

	/** After this time without a refusal, a caller has no limit of its own any more. */
	private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final BriefLock lock = new BriefLock();

	private final Dispatcher<Delivery> dispatcher;

	private final Consumer<Delivery> dispatch;

	/** Changed under the lock. The records of other callers need no lock. */
	private final Map<Caller, Limit> limits = new ConcurrentHashMap<>();

	/** The same limits, in an order that is equal in each JVM. */
	private final List<Limit> oldestFirst = new CopyOnWriteArrayList<>();

	/**
	 * By priority, the first attempts whose turn has come. Each queue takes turns with
	 * the partitions.
	 */
	private final Map<Integer, TaskQueue<Delivery>> admitted = new ConcurrentHashMap<>();

	CallerLimits(Dispatcher<Delivery> dispatcher, Consumer<Delivery> dispatch) {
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
	 * Lets a queued record start, or parks it. An outage pause and a crash search choose
	 * their records themselves.
	 * @param otherwise decides if no limit applies here. A record waits in one group
	 * only, or two records could each hold the slot that the other needs.
	 */
	boolean lets(Delivery delivery, Circuit circuit, RetrySlots otherwise) {
		if (this.limits.isEmpty() || circuit.isPaused() || delivery.range().suspects().exist()) {
			return otherwise.lets(delivery, circuit);
		}
		return this.lock.get(() -> admitOrPark(delivery, circuit)).orElseGet(() -> otherwise.lets(delivery, circuit));
	}

	/**
	 * The limit of a circuit key replaces that of its tenant, unless the tenant is down
	 * to trials.
	 */
	private Optional<Boolean> admitOrPark(Delivery delivery, Circuit circuit) {
		List<Limit> own = Caller.of(delivery, circuit)
			.withWider()
			.stream()
			.filter((caller) -> caller.wholeTenant() == null)
			.map(this.limits::get)
			.filter(Objects::nonNull)
			.toList();
		if (own.isEmpty()) {
			return Optional.empty();
		}
		Limit chosen = own.get((own.get(0).inARow == MOST_IN_A_ROW) ? 0 : own.size() - 1);
		own.stream().filter((limit) -> limit != chosen).forEach((limit) -> limit.group.release(delivery));
		return Optional.of(chosen.group.admitOrPark(delivery, chosen.slots()));
	}

	/** Counts a refusal, and returns whether the caller is down to one trial a second. */
	public boolean noteRefusal(Caller caller, long nowNanos) {
		return this.lock.get(() -> {
			Limit limit = this.limits.computeIfAbsent(caller, (same) -> create(caller, nowNanos));
			limit.lastRefusalNanos = nowNanos;
			limit.inARow = Math.min(MOST_IN_A_ROW, limit.inARow + 1);
			return limit.inARow == MOST_IN_A_ROW;
		});
	}

	private Limit create(Caller caller, long nowNanos) {
		Limit limit = new Limit(caller, nowNanos);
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

	/** Lowers the limit for a refusal that was noted. */
	public void lower(Caller caller, Attempt refused, boolean isByResource, long nowNanos) {
		int inFlight = inFlight(caller);
		// An outage pause has its own trials, and parks only records that get a slot.
		boolean mayWait = !refused.circuit().isPaused();
		change(caller, (limit) -> {
			int used = Math.min(limit.tasks.tasks(), Math.max(RefusalLimit.LEAST_USED, inFlight));
			limit.tasks.refused(isByResource, used, inFlight, nowNanos);
			limit.tasks.forgetSuccesses();
			// In a crash search, all tenants wait until the older suspects have run.
			if (refused.delivery().range().suspects().exist()) {
				limit.lastSuspectNanos = nowNanos;
			}
			boolean isSearched = nowNanos - limit.lastSuspectNanos < Circuit.TRIAL_INTERVAL_NANOS;
			limit.awaitsTrial = mayWait && !isSearched && limit.inARow == MOST_IN_A_ROW;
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

	/** Lets trials start, and returns the callers that no longer have a limit. */
	public List<Caller> update(long nowNanos) {
		List<Caller> forgotten = new ArrayList<>();
		for (Limit each : this.oldestFirst) {
			boolean isPaused = each.caller.isPaused();
			change(each.caller, (limit) -> {
				limit.group.forgetEnded();
				limit.awaitsTrial &= nowNanos - limit.lastRefusalNanos < Circuit.TRIAL_INTERVAL_NANOS;
				if (isPaused || nowNanos - limit.lastRefusalNanos >= MEMORY_NANOS) {
					this.limits.remove(limit.caller);
					this.oldestFirst.remove(limit);
					forgotten.add(limit.caller);
				}
			});
			startWaiting(each);
		}
		return forgotten;
	}

	/** Changes the limit of a caller, if it has one, and tells the dispatcher. */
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
	 * In the queue of its partition, a record would wait behind the backlog of other
	 * callers again, and leave its service idle.
	 */
	private void dispatchAhead(Delivery delivery) {
		if (delivery.attempt() != null || (this.dispatcher.isOrdered() && this.dispatcher.batchSize() > 1)) {
			this.dispatch.accept(delivery);
		}
		else if (delivery.move(DeliveryState.BACKOFF, DeliveryState.QUEUED)) {
			this.admitted
				.computeIfAbsent(Objects.requireNonNull(delivery.queue()).rank(), this.dispatcher::openUnbuffered)
				.giveBack(delivery);
		}
	}

	int waiting() {
		return this.oldestFirst.stream().mapToInt((limit) -> limit.group.waiting()).sum();
	}

	/** The limit of one caller. The lock guards all state. */
	private static final class Limit {

		private final Caller caller;

		private final RefusalLimit tasks;

		private final SlotGroup group = new SlotGroup(WaitReason.TENANT);

		private long lastRefusalNanos;

		/** Time of its last refusal in a partition with a crash search. */
		private long lastSuspectNanos;

		private int inARow;

		private boolean awaitsTrial;

		Limit(Caller caller, long nowNanos) {
			this.caller = caller;
			this.lastSuspectNanos = nowNanos - Circuit.TRIAL_INTERVAL_NANOS;
			this.tasks = new RefusalLimit(Integer.MAX_VALUE, nowNanos);
		}

		void succeeded() {
			this.inARow = 0;
			this.awaitsTrial = false;
			this.tasks.succeeded(Integer.MAX_VALUE);
		}

		int slots() {
			return this.awaitsTrial ? 0 : (this.inARow == MOST_IN_A_ROW) ? 1 : this.tasks.tasks();
		}

	}

}
