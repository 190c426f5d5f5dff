package io.queuestarter.internal.engine.outage;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import org.jspecify.annotations.Nullable;

/**
 * The records of a lane that are assumed to call one service: those with one circuit key,
 * or all without a key. While that service is down, an {@link OutagePause} holds them
 * back. <em>Thread-safe.</em>
 * <p>
 * Without circuit keys, each tenant may call a service of its own. So a tenant whose
 * records meet an outage pauses alone, and the whole circuit pauses only if all active
 * tenants fail, or many. The parameter {@code tenant} is {@code null} in a lane without
 * tenants.
 */
public final class Circuit {

	private final @Nullable String key;

	private final PauseContext context;

	private final OutagePause ofAll;

	private final TenantPauses ofTenants;

	private final BooleanSupplier pausesTenants;

	private final AtomicLong starts = new AtomicLong();

	private final RefusedRecords refusedRecords = new RefusedRecords();

	private final FailingKeys failingKeys = new FailingKeys();

	Circuit(String name, CircuitBreaker breaker, @Nullable String key, PauseContext context,
			BooleanSupplier pausesTenants) {
		this.key = key;
		this.context = context;
		this.ofAll = new OutagePause(name, breaker, context);
		this.ofTenants = new TenantPauses(this.ofAll);
		this.pausesTenants = pausesTenants;
	}

	/** Its circuit key, or null for the common circuit. */
	public @Nullable String key() {
		return this.key;
	}

	public OutagePause pauseOfAll() {
		return this.ofAll;
	}

	/**
	 * The pause that decides about a tenant's records. That of the whole circuit goes
	 * first, so that it has one trial a second for all tenants together.
	 */
	public OutagePause pauseOf(@Nullable String tenant) {
		OutagePause own = this.ofTenants.find(tenant);
		return (own != null && own.isPaused() && !isPaused()) ? own : this.ofAll;
	}

	TenantPauses pausesOfTenants() {
		return this.ofTenants;
	}

	/** Whether the whole circuit is paused. */
	public boolean isPaused() {
		return this.ofAll.isPaused();
	}

	/** Whether a tenant's next record would start without waiting for a trial. */
	public boolean letsStart(String tenant) {
		return !this.ofTenants.isPaused(tenant) && (!isPaused() || this.ofAll.hasFirstTrialFor(tenant));
	}

	/** Whether a tenant is paused, and other tenants have succeeded during its pause. */
	public boolean isPausedBesideSuccesses(String tenant) {
		OutagePause own = this.ofTenants.find(tenant);
		return own != null && !isPaused() && own.isPausedBesideSuccesses(this.ofAll);
	}

	/** Whether the circuit or a tenant is paused, and nothing has succeeded since. */
	public boolean mayBeDownForAll() {
		return isPaused() || this.ofTenants.isAnyPausedWithoutSuccess();
	}

	/** Reports a successful attempt. */
	public void succeeded(@Nullable String tenant, long startedNanos, long nowNanos) {
		this.refusedRecords.succeeded();
		this.ofAll.succeeded(this.pausesTenants.getAsBoolean() ? tenant : null, startedNanos, nowNanos);
		OutagePause own = this.ofTenants.find(tenant);
		if (own != null) {
			own.succeeded(null, startedNanos, nowNanos);
		}
	}

	/** Reports a failed attempt, which may pause the circuit or its tenant. */
	public void failed(FailedCall call, Traffic traffic) {
		// The trials of a paused tenant say nothing about the others.
		if (pauseOf(call.tenant()) == this.ofAll) {
			this.ofAll.failed(call, traffic, () -> tenantsThatMayBeHealthy(traffic), this.ofTenants::failsAlone);
		}
		String tenant = call.tenant();
		// It counts during a pause of all, too, which another tenant may soon end.
		boolean isEnabled = this.ofAll.canPause() || isPaused();
		if (tenant != null && call.isOutage() && isEnabled && this.pausesTenants.getAsBoolean()) {
			OutagePause own = call.isFirstHere() ? this.ofTenants.findOrCreate(tenant, call.endedNanos())
					: this.ofTenants.find(tenant);
			if (own != null) {
				own.failed(call.forTenant(), traffic, List::of, (other) -> false);
			}
		}
	}

	/**
	 * Reports a refusal for which a service has named a delay. Once it has refused many
	 * records, and no call runs that could still succeed, the circuit pauses for that
	 * delay. A delay of up to a second is left to the lower limit, because a pause would
	 * last longer.
	 */
	public void refused(Throwable error, boolean isFirstOfRecord, Duration delay, Traffic traffic) {
		if (this.refusedRecords.add(isFirstOfRecord) && delay.toNanos() > OutagePause.TRIAL_INTERVAL_NANOS
				&& (isPaused() || traffic.runningSince(this.context.time().nanoTime(), null) == 0)) {
			this.ofAll.pauseFor(delay, error);
		}
	}

	/** Whether keys that fail in a row start a pause. */
	public boolean pausesForKeys() {
		return this.context.settings().pausesForKeys();
	}

	/**
	 * Reports the key of a record that has thrown its first ordinary exception. It does
	 * not count if a later call has succeeded.
	 * @param startedNanos when the failed call began
	 */
	public void keyFailed(Object orderKey, RecordStart start, long startedNanos, long nowNanos) {
		if (this.ofAll.hasNoSuccessSince(startedNanos)) {
			this.failingKeys.failed(orderKey, start, laneNanos(nowNanos));
			this.context.failingKeys().failed(orderKey, start, laneNanos(nowNanos));
		}
	}

	/** Forgets the keys whose failed record began before one that has succeeded. */
	public void keySucceeded(RecordStart start, long nowNanos) {
		this.failingKeys.succeeded(start, nowNanos);
		this.context.failingKeys().succeeded(start, nowNanos);
	}

	/** Reports that the record of such a key has reached its limit without a pause. */
	public void keyGivenUp() {
		this.failingKeys.givenUp();
		this.context.failingKeys().givenUp();
	}

	/**
	 * For how long keys have failed without a success, in this circuit or in the whole
	 * lane; null unless there are many.
	 * @param followers number of the lane's records that wait for a key
	 */
	public @Nullable Duration keysFailingFor(int followers, long nowNanos) {
		long lane = laneNanos(nowNanos);
		long nanos = Math.max(this.failingKeys.failingNanos(followers, lane, nowNanos),
				this.context.failingKeys().failingNanos(followers, lane, nowNanos));
		return (nanos >= 0) ? Duration.ofNanos(nanos) : null;
	}

	/**
	 * A clock that stops while an operator pauses the lane, but not in an outage pause.
	 */
	public long laneNanos(long nowNanos) {
		return this.context.laneTime().get().at(nowNanos);
	}

	private List<String> tenantsThatMayBeHealthy(Traffic traffic) {
		return this.pausesTenants.getAsBoolean()
				? traffic.activeTenants().stream().filter((tenant) -> !this.ofTenants.isPaused(tenant)).toList()
				: List.of();
	}

	/**
	 * Numbers the first start of a record, from 1 on. Only failing keys need different
	 * numbers, so other queues share no counter.
	 */
	public long nextStartNumber() {
		return pausesForKeys() ? this.starts.incrementAndGet() : 1;
	}

	/**
	 * A clock that stops while an outage or an operator pauses the tenant's records, so
	 * that a pause does not count as time in which a record fails.
	 * @return nanoseconds since an arbitrary origin
	 */
	public long workingNanos(@Nullable String tenant, long nowNanos) {
		return narrowestPause(tenant).workingNanos(nowNanos);
	}

	/**
	 * Nanoseconds since the last outage pause of the tenant's records ended, or since
	 * this circuit was created; 0 during a pause.
	 */
	public long nanosSinceLastPause(@Nullable String tenant, long nowNanos) {
		return Math.min(this.ofAll.nanosSinceLastPause(nowNanos), narrowestPause(tenant).nanosSinceLastPause(nowNanos));
	}

	/** Whether the tenant's records are paused, or were in the last minute. */
	public boolean hasJustPaused(@Nullable String tenant, long nowNanos) {
		return this.ofAll.wouldRecur(nowNanos) || narrowestPause(tenant).wouldRecur(nowNanos);
	}

	private OutagePause narrowestPause(@Nullable String tenant) {
		return Objects.requireNonNullElse(this.ofTenants.find(tenant), this.ofAll);
	}

	/**
	 * The part of the last {@code nanos} in which the tenant's records were certainly not
	 * paused. Time before the last outage pause, or before this circuit was created, does
	 * not count.
	 */
	public long withoutPauses(@Nullable String tenant, long nanos, long nowNanos) {
		long known = Math.min(nanos, nanosSinceLastPause(tenant, nowNanos));
		Stopwatch lane = this.context.laneTime().get();
		long sinceResumed = lane.isStopped() ? 0 : Math.min(known, nowNanos - lane.changedNanos());
		// Only the sum of the operators' pauses is known, and some may be older.
		return Math.max(sinceResumed, known - (nowNanos - lane.at(nowNanos)));
	}

	/** Current state of the whole circuit, for endpoints and meters. */
	public CircuitState state() {
		return this.ofAll.state();
	}

}
