package io.queuestarter.internal.engine.outage;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.Text;

/**
 * The outage pause of a {@link Circuit} or of one tenant. It wraps a Resilience4j circuit
 * breaker, and holds records back while that is open. <em>Thread-safe.</em>
 * <p>
 * A pause starts when the circuit breaker opens, when 200 records in a row fail, or when
 * another detector calls {@link #pause}. During a pause, one attempt per second is
 * permitted as a <em>trial</em>. The first success of an attempt that began during the
 * pause, or among the failures that caused it, ends it. If an operator has forced the
 * breaker open, there are no trials, and no success ends the pause.
 */
/*
 * The circuit breaker holds the state, because applications configure it and operators
 * can read and change it. This class polls the state instead of listening for events.
 * With a listener, the breaker would create an event for every outcome.
 */
public final class OutagePause {

	/** Orders instances by their creation. */
	public static final Comparator<OutagePause> OLDEST_FIRST = Comparator.comparingLong((pause) -> pause.number);

	private static final AtomicLong CREATED = new AtomicLong();

	private static final Logger LOGGER = LoggerFactory.getLogger(Circuit.class);

	/** Time between two attempts during a pause. */
	public static final long TRIAL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A shorter pause has ended with its first trial, so the service was not down. */
	private static final long LASTING_NANOS = 2 * TRIAL_INTERVAL_NANOS;

	/**
	 * A trial may start this late without delaying the next, which would otherwise miss
	 * its periodic check.
	 */
	private static final long TRIAL_SLACK_NANOS = TRIAL_INTERVAL_NANOS / 10;

	/** A pause that begins within this time after the last one has <em>recurred</em>. */
	private static final long RECURRENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final long number = CREATED.incrementAndGet();

	private final CircuitBreaker breaker;

	/** The tenant whose records it holds back, or null for all records of a circuit. */
	private final @Nullable String tenant;

	private final PauseContext context;

	private final TimeSource time;

	private final FailureRow row;

	private final SuccessFilter successes;

	private final TimeWithoutSuccess withoutSuccess = new TimeWithoutSuccess();

	/** Volatile; exception of the last failed record. */
	private volatile @Nullable Throwable lastError;

	/**
	 * Time of the last attempt permitted during a pause, or of the start of the pause.
	 */
	private final AtomicLong lastTrial = new AtomicLong();

	/** Whether the listener knows that the pause has outlasted its first trial. */
	private final AtomicBoolean isLasting = new AtomicBoolean();

	/** Volatile; the end of the delay that the service has asked for, or null. */
	private volatile @Nullable Long quietUntilNanos;

	/**
	 * Volatile; whether the last pause was ended by a tenant that had not failed in it.
	 * No service has then recovered, so none needs a slow start.
	 */
	private volatile boolean hasSparedTenant;

	/** Volatile; time of the last outcome. */
	private volatile long lastUsed;

	/**
	 * A clock that stops during wider pauses: an operator's, or that of a tenant's
	 * circuit.
	 */
	private final LongUnaryOperator widerClock;

	private final ReentrantLock stateLock = new ReentrantLock();

	/** Volatile; written under {@code stateLock}. */
	private volatile ObservedState observed;

	/**
	 * Reports outcomes to the breaker one at a time, because threads that contend for the
	 * breaker's own lock are parked. A thread that does not get this lock quickly
	 * continues without it, because the owner may be running user code.
	 */
	private final BriefLock breakerLock = new BriefLock();

	OutagePause(String name, CircuitBreaker breaker, PauseContext context) {
		this(name, breaker, null, context, (nanos) -> context.laneTime().get().at(nanos), context.time().nanoTime());
	}

	private OutagePause(String name, CircuitBreaker breaker, @Nullable String tenant, PauseContext context,
			LongUnaryOperator widerClock, long sinceNanos) {
		this.breaker = breaker;
		this.tenant = tenant;
		this.context = context;
		this.time = context.time();
		this.row = new FailureRow(breaker.getCircuitBreakerConfig(), context.faultsInARow(), sinceNanos);
		this.successes = new SuccessFilter(breaker.getCircuitBreakerConfig(), context.settings());
		this.lastUsed = this.time.nanoTime();
		this.widerClock = widerClock;
		this.observed = new ObservedState(new Stopwatch(false, 0, 0), sinceNanos, 0,
				new CircuitState(name, false, null, null));
	}

	/**
	 * Creates the pause of a tenant, whose breaker is configured like this one. That
	 * breaker is in no registry, because the application would get meters for each
	 * tenant.
	 */
	OutagePause forTenant(String name) {
		String breakerName = this.observed.state.name() + "." + (name.isEmpty() ? "(no tenant)" : Text.printable(name));
		return new OutagePause(breakerName, CircuitBreaker.of(breakerName, this.breaker.getCircuitBreakerConfig()),
				name, this.context, this::workingNanos, this.observed.sinceNanos);
	}

	/** Time since an attempt has ended or a trial has started. */
	long idleNanos(long nowNanos) {
		return nowNanos - this.lastUsed;
	}

	/** Whether it is paused, or a pause that began now would have recurred. */
	boolean wouldRecur(long nowNanos) {
		return hasEverPaused() && nanosSinceLastPause(nowNanos) < RECURRENCE_NANOS;
	}

	boolean hasEverPaused() {
		return this.observed.pausesInARow > 0;
	}

	/**
	 * Whether the current or last pause began soon after another had ended. The service
	 * is then probably down for some records only.
	 */
	public boolean hasRecurred() {
		return this.observed.pausesInARow > 1;
	}

	/**
	 * Whether records without an attempt run in spite of a pause.
	 * @return {@code true} for a dead-letter listener, unless an operator has forced the
	 * circuit breaker open
	 */
	public boolean permitsFirstAttempts() {
		return this.context.settings().readsLetters() && !isForced();
	}

	private boolean isForced() {
		return this.breaker.getState() == State.FORCED_OPEN;
	}

	/** Whether so few tenants have failed that a further tenant may well succeed. */
	boolean maySpareTenants() {
		return this.row.maySpareTenants() && !isForced();
	}

	/**
	 * Requests a trial out of turn. If only a few tenants have caused the pause, each
	 * other tenant gets one.
	 */
	public boolean tryFirstTrialOf(@Nullable String otherTenant) {
		return otherTenant != null && !isForced() && this.row.tryFirstTrialOf(otherTenant);
	}

	/** Whether {@link #tryFirstTrialOf} would succeed. */
	public boolean hasFirstTrialFor(String otherTenant) {
		return !isForced() && this.row.hasFirstTrialFor(otherTenant);
	}

	/** Takes back a first trial whose record does not run. */
	public void returnFirstTrialOf(String otherTenant) {
		this.row.returnFirstTrialOf(otherTenant);
	}

	/**
	 * Whether a tenant has only failed since before another tenant's call began and
	 * succeeded.
	 * @param ofAll the pause of its circuit
	 */
	boolean failsAlone(OutagePause ofAll) {
		return this.row.precedesSuccessOf(ofAll.row);
	}

	/** Whether it is paused, and another tenant's call has begun and succeeded since. */
	boolean isPausedBesideSuccesses(OutagePause ofAll) {
		ObservedState current = this.observed;
		return current.state.paused() && !ofAll.hasNoSuccessSince(current.sinceNanos);
	}

	/** Whether a trial may start now. */
	public boolean isTrialDue() {
		// Until the start of a pause is noted, the last trial is that of an earlier one.
		return this.observed.state.paused() && dueNanos() >= 0 && !isForced();
	}

	/** For how long a trial has been due; negative until then. */
	private long dueNanos() {
		long now = this.time.nanoTime();
		Long quietUntil = this.quietUntilNanos;
		return Math.min(now - this.lastTrial.get() - TRIAL_INTERVAL_NANOS,
				(quietUntil != null) ? now - quietUntil : Long.MAX_VALUE);
	}

	/** Whether a trial has been due for a whole interval. */
	public boolean isTrialOverdue() {
		return dueNanos() >= TRIAL_INTERVAL_NANOS;
	}

	/** Uses up the trial that is due. Takes no lock. */
	public void trialStarted() {
		long now = this.time.nanoTime();
		long late = now - this.lastTrial.get() - TRIAL_INTERVAL_NANOS;
		this.lastTrial.set(now - Math.clamp(late, 0, TRIAL_SLACK_NANOS));
		this.lastUsed = now;
	}

	/** Calls the listener at the first trial after two seconds of the pause. */
	public void noteLasting() {
		if (followBreaker() && this.lastTrial.get() - this.observed.sinceNanos >= LASTING_NANOS
				&& !this.isLasting.getAndSet(true)) {
			this.context.onChange().accept(true);
		}
	}

	/** When the current pause began, or the last one ended. */
	public long lastChangeNanos() {
		return this.observed.sinceNanos;
	}

	/**
	 * Reports a successful attempt.
	 * @param ofTenant its tenant, if that may have a service of its own
	 */
	void succeeded(@Nullable String ofTenant, long startedNanos, long nowNanos) {
		// Workers would otherwise compete for this field at each success.
		if (nowNanos - this.lastUsed > TRIAL_SLACK_NANOS) {
			this.lastUsed = nowNanos;
		}
		this.withoutSuccess.reset();
		if (this.quietUntilNanos != null) {
			this.quietUntilNanos = null;
		}
		if (!followBreaker()) {
			if (this.lastError != null) {
				this.lastError = null;
			}
			this.row.succeeded(startedNanos, () -> reportSuccess(nowNanos - startedNanos));
			return;
		}
		ObservedState current = this.observed;
		boolean isRecent = startedNanos - current.sinceNanos >= 0 || this.row.hasOutvoted(startedNanos);
		if (current.state.paused() && isRecent && !isForced()) {
			if (ofTenant != null && this.row.isOnFirstTrial(ofTenant)) {
				this.hasSparedTenant = true;
			}
			this.row.noteSuccess(startedNanos);
			end();
		}
	}

	private void reportSuccess(long tookNanos) {
		if (this.successes.passes()) {
			callBreaker(() -> this.breaker.onSuccess(tookNanos, TimeUnit.NANOSECONDS));
		}
	}

	/** Ends a pause. */
	void end() {
		callBreaker(this.breaker::transitionToClosedState);
		followBreaker();
	}

	/**
	 * Reports a failed attempt, which may start a pause.
	 * @param otherTenants the tenants that may still be healthy. They prevent a pause
	 * unless they have failed, too, or many tenants have.
	 * @param failsAlone whether a tenant does not count among those many
	 */
	void failed(FailedCall call, Traffic traffic, Supplier<List<String>> otherTenants, Predicate<String> failsAlone) {
		this.lastUsed = call.endedNanos();
		if (followBreaker()) {
			this.row.tenantFailed(call.tenant());
			return;
		}
		if (call.isFirst()) {
			this.lastError = call.error();
			this.row.failed(call, () -> reportOutage(call));
		}
		if (this.row.isLongEnough() && !(call.isOutage() && this.row.spares(otherTenants, failsAlone))) {
			pauseUnlessCallsRun(call, canPause() ? traffic.runningSince(this.row.middleNanos(), this.tenant) : 0);
		}
		followBreaker();
	}

	private void pauseUnlessCallsRun(FailedCall call, int running) {
		if (this.row.showsBrokenHandler(running)) {
			pause(call.error());
		}
		else if (call.isOutage()) {
			for (int left = this.row.takeWithheld(running); left > 0 && !followBreaker()
					&& this.row.isLongEnough(); left--) {
				reportOutage(call);
			}
		}
		// A call that had just stopped running may have reported its success meanwhile.
		if (followBreaker() && !isForced() && !this.row.isLongEnough()) {
			end();
		}
	}

	private void reportOutage(FailedCall call) {
		callBreaker(() -> this.breaker.onError(call.endedNanos() - call.startedNanos(), TimeUnit.NANOSECONDS,
				call.error()));
		this.successes.windowChanged();
	}

	/**
	 * Whether enough records have failed for a pause, whatever their exceptions are, but
	 * other calls may yet succeed.
	 */
	public boolean isImminent() {
		return this.row.showsBrokenHandler(0) && canPause();
	}

	/**
	 * The records that have failed since the last success; null in a pause, or if none
	 * has.
	 */
	@Nullable FailedInARow failedInARow() {
		Throwable error = this.lastError;
		return (error != null && !isPaused()) ? this.row.snapshot(error, this.time.nanoTime()) : null;
	}

	/** Whether no call that started after the given time has succeeded. */
	public boolean hasNoSuccessSince(long startedNanos) {
		return this.row.isAfterSuccesses(startedNanos);
	}

	/** The failures since the last success or pause. */
	public TimeWithoutSuccess withoutSuccess() {
		return this.withoutSuccess;
	}

	/** Returns false during a pause, and if the circuit breaker is disabled. */
	public boolean canPause() {
		return this.breaker.getState() == State.CLOSED;
	}

	/** Starts a pause. Operators see the exception as its reason. */
	public void pause(Throwable error) {
		this.lastError = error;
		if (canPause()) {
			callBreaker(this.breaker::transitionToOpenState);
		}
		followBreaker();
	}

	/** Starts or continues a pause, and permits no trial for a time. */
	void pauseFor(Duration delay, Throwable error) {
		pause(error);
		if (isPaused()) {
			long until = this.time.nanoTime() + delay.toNanos();
			Long before = this.quietUntilNanos;
			this.quietUntilNanos = (before != null && before - until > 0) ? before : until;
		}
	}

	/**
	 * Permits the next trial at once, because the last trial did not reach the service.
	 */
	public void repeatTrial() {
		this.lastTrial.set(this.time.nanoTime() - TRIAL_INTERVAL_NANOS);
	}

	/**
	 * Calls the circuit breaker. Exceptions of its predicates and event consumers, which
	 * are user code, are only logged.
	 */
	private void callBreaker(Runnable outcome) {
		boolean isLocked = false;
		try {
			isLocked = this.breakerLock.tryBriefly();
			outcome.run();
		}
		catch (Throwable ex) {
			rethrowIfFatal(ex);
			this.context.faultLogLimit()
				.warn(LOGGER, "Circuit breaker '{}' failed to record an outcome; the attempt is not counted: {}",
						this.observed.state.name(), Errors.describe(ex));
		}
		finally {
			if (isLocked) {
				this.breakerLock.unlock();
			}
		}
	}

	/** Errors such as OutOfMemoryError must stop the queue. */
	static void rethrowIfFatal(Throwable error) {
		if (error instanceof VirtualMachineError fatal && !(error instanceof StackOverflowError)) {
			throw fatal;
		}
	}

	/** Whether an outage pause is in effect. */
	public boolean isPaused() {
		return switch (this.breaker.getState()) {
			case OPEN, HALF_OPEN, FORCED_OPEN -> true;
			default -> false;
		};
	}

	/**
	 * Records and logs the start or end of a pause, if the breaker's state has changed
	 * since the last call. An operator can change that state at any time.
	 * @return whether a pause is in effect
	 */
	boolean followBreaker() {
		boolean paused = isPaused();
		if (paused != this.observed.state.paused()) {
			changed(paused);
		}
		return paused;
	}

	private void changed(boolean paused) {
		long now = this.time.nanoTime();
		Throwable error = this.lastError;
		CircuitState next = new CircuitState(this.observed.state.name(), paused, paused ? this.time.now() : null,
				(paused && error != null) ? Errors.describe(error) : null);
		ObservedState before;
		this.stateLock.lock();
		try {
			before = this.observed;
			if (paused == before.state.paused()) {
				// Another thread has already recorded the change.
				return;
			}
			this.lastTrial.set(now);
			this.isLasting.set(false);
			this.successes.windowChanged();
			this.withoutSuccess.reset();
			this.observed = before.next(next, now, this.widerClock.applyAsLong(now));
			// During the pause, the row shows which tenants have failed.
			if (paused) {
				this.hasSparedTenant = false;
				this.row.paused();
			}
			else {
				this.quietUntilNanos = null;
				this.row.end();
			}
		}
		finally {
			this.stateLock.unlock();
		}
		if (!paused && now - before.sinceNanos >= LASTING_NANOS && !this.hasSparedTenant) {
			this.context.onChange().accept(false);
		}
		if (paused) {
			this.context.pauseLogLimit()
				.warn(LOGGER,
						"{} paused{}; at most one record per second is tried, and the {} resumes after the first "
								+ "success. If the records themselves are bad, {}",
						subject(), (next.reason() != null) ? " after repeated failures, last: " + next.reason() : "",
						(this.tenant != null) ? "tenant" : "queue",
						this.context.settings().writesLetters()
								? "dead-letter them with endpoint queuedlq, action give-up"
								: "correct the method, or use endpoint queues, action skip");
		}
		else {
			LOGGER.info("{} resumed after a pause of {} s", subject(),
					TimeUnit.NANOSECONDS.toSeconds(now - before.sinceNanos));
		}
	}

	private String subject() {
		return ((this.tenant != null) ? "Tenant '" : "Queue '") + this.observed.state.name() + "'";
	}

	/**
	 * A clock that stops during outage pauses and operators' pauses, so that they do not
	 * count as time in which a record fails.
	 * @return nanoseconds since an arbitrary origin
	 */
	long workingNanos(long nowNanos) {
		return this.observed.working.at(this.widerClock.applyAsLong(nowNanos));
	}

	/**
	 * Nanoseconds since the last outage pause ended, or since the circuit was created; 0
	 * during a pause.
	 */
	long nanosSinceLastPause(long nowNanos) {
		ObservedState current = this.observed;
		return current.state.paused() ? 0 : nowNanos - current.sinceNanos;
	}

	/**
	 * For how long a tenant has been paused, without the pauses of its whole lane; -1 if
	 * this is not the current pause of a tenant.
	 */
	public long tenantPausedNanos(long nowNanos) {
		ObservedState current = this.observed;
		long wider = this.widerClock.applyAsLong(nowNanos);
		return (this.tenant != null && current.state.paused()) ? wider - current.working.changedNanos() : -1;
	}

	/** Current state, for endpoints and meters. */
	public CircuitState state() {
		followBreaker();
		return this.observed.state;
	}

	/**
	 * Last known state, its start, and the lane's time without outage pauses.
	 *
	 * @param pausesInARow the current or last pause, and those from which it has recurred
	 */
	private record ObservedState(Stopwatch working, long sinceNanos, int pausesInARow, CircuitState state) {

		ObservedState next(CircuitState next, long nowNanos, long widerNanos) {
			int earlier = (nowNanos - this.sinceNanos < RECURRENCE_NANOS) ? this.pausesInARow : 0;
			return new ObservedState(this.working.stopped(next.paused(), widerNanos), nowNanos,
					next.paused() ? earlier + 1 : this.pausesInARow, next);
		}

	}

}
