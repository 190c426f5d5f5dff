package io.queuestarter.internal.engine.outage;

import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.lock.BriefLock;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.outage.CircuitState;

/**
 * Wraps one Resilience4j circuit breaker, and pauses its records while the system that
 * their handler depends on is down. <em>Thread-safe.</em>
 * <p>
 * A pause starts when the circuit breaker opens, when 200 records in a row fail, or when
 * another detector calls {@link #pause}. During a pause, one attempt per second is
 * permitted as a <em>trial</em>. The first success of an attempt that began during the
 * pause ends it. If an operator has forced the breaker open, there are no trials, and no
 * success ends the pause.
 */
/*
 * The circuit breaker holds the state, because applications configure it and operators
 * can read and change it. This class polls the state instead of listening for events.
 * With a listener, the breaker would create an event for every outcome.
 */
public final class Circuit {

	/** Orders circuits by their creation. */
	public static final Comparator<Circuit> OLDEST_FIRST = Comparator.comparingLong((circuit) -> circuit.number);

	private static final AtomicLong CREATED = new AtomicLong();

	private static final Logger LOGGER = LoggerFactory.getLogger(Circuit.class);

	/** Consecutive failed records that start a pause, whatever the exception. */
	private static final int MAX_CONSECUTIVE_FAILURES = 200;

	/** Time between two attempts during a pause. */
	public static final long TRIAL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A shorter pause has ended with its first trial, so the service was not down. */
	private static final long LASTING_NANOS = 2 * TRIAL_INTERVAL_NANOS;

	private final long number = CREATED.incrementAndGet();

	private final CircuitBreaker breaker;

	private final @Nullable String key;

	private final OutageSettings settings;

	private final TimeSource time;

	private final LogLimit pauseLogLimit;

	private final LogLimit faultLogLimit;

	/**
	 * Is called with {@code true} when a pause outlasts its first trial, and with {@code
	 * false} when such a pause ends. The lane uses it to resume with a low limit.
	 */
	private final Consumer<Boolean> onChange;

	private final AtomicInteger failedInARow = new AtomicInteger();

	private final TimeWithoutSuccess withoutSuccess = new TimeWithoutSuccess();

	private final PartialOutage partialOutage;

	/** Volatile; exception of the last failed record. */
	private volatile @Nullable Throwable lastError;

	/**
	 * Time of the last attempt permitted during a pause, or of the start of the pause.
	 */
	private final AtomicLong lastTrial = new AtomicLong();

	/** Volatile; time of the last outcome. */
	private volatile long lastUsed;

	/** A clock that stops while an operator pauses the lane. */
	private final Supplier<Stopwatch> laneTime;

	private final ReentrantLock stateLock = new ReentrantLock();

	/** Volatile; written under {@code stateLock}. */
	private volatile ObservedState observed;

	/**
	 * Reports outcomes to the breaker one at a time, because threads that contend for the
	 * breaker's own lock are parked. A thread that does not get this lock quickly
	 * continues without it, because the owner may be running user code.
	 */
	private final BriefLock breakerLock = new BriefLock();

	Circuit(CircuitBreaker breaker, @Nullable String key, OutageSettings settings, TimeSource time,
			LogLimit pauseLogLimit, LogLimit faultLogLimit, Consumer<Boolean> onChange, Supplier<Stopwatch> laneTime) {
		this.breaker = breaker;
		this.key = key;
		this.settings = settings;
		this.time = time;
		this.pauseLogLimit = pauseLogLimit;
		this.faultLogLimit = faultLogLimit;
		this.onChange = onChange;
		this.partialOutage = new PartialOutage(this::isPaused, () -> workingNanos(time.nanoTime()), time);
		this.lastUsed = time.nanoTime();
		this.laneTime = laneTime;
		this.observed = new ObservedState(new Stopwatch(false, 0, 0), time.nanoTime(),
				new CircuitState(breaker.getName(), false, null, null));
	}

	/** Its circuit key, or null for the common circuit. */
	public @Nullable String key() {
		return this.key;
	}

	/** Whether the breaker is closed and no attempt has ended for a while. */
	boolean isIdle(long nanos) {
		return !isPaused() && this.time.nanoTime() - this.lastUsed >= nanos;
	}

	/**
	 * Whether records without an attempt run in spite of a pause.
	 * @return {@code true} for a dead-letter listener, unless an operator has forced the
	 * circuit breaker open
	 */
	public boolean permitsFirstAttempts() {
		return this.settings.readsLetters() && this.breaker.getState() != State.FORCED_OPEN;
	}

	/**
	 * Requests permission for one attempt.
	 * @return {@code false} if the record must wait
	 */
	public boolean tryAcquire() {
		if (!isPaused()) {
			return true;
		}
		long now = this.time.nanoTime();
		long last = this.lastTrial.get();
		boolean isTrial = now - last >= TRIAL_INTERVAL_NANOS && this.breaker.getState() != State.FORCED_OPEN
				&& this.lastTrial.compareAndSet(last, now);
		long since = this.observed.sinceNanos;
		// Only the first trial after two seconds of the pause calls the listener.
		if (isTrial && last - since < LASTING_NANOS && now - since >= LASTING_NANOS) {
			this.onChange.accept(true);
		}
		return isTrial;
	}

	/** Reports a successful attempt. */
	public void succeeded(long startedNanos, long nowNanos) {
		this.lastUsed = nowNanos;
		this.withoutSuccess.reset();
		this.partialOutage.succeeded(startedNanos);
		if (!isPaused()) {
			if (this.failedInARow.get() != 0) {
				this.failedInARow.set(0);
				this.lastError = null;
			}
			callBreaker(() -> this.breaker.onSuccess(nowNanos - startedNanos, TimeUnit.NANOSECONDS));
			return;
		}
		ObservedState current = this.observed;
		if (current.state.paused() && startedNanos - current.sinceNanos >= 0
				&& this.breaker.getState() != State.FORCED_OPEN) {
			callBreaker(this.breaker::transitionToClosedState);
			isPaused();
		}
	}

	/**
	 * Reports that the first attempt of a record failed. Failed retries are not reported.
	 * @param isOutage whether the exception indicates an outage; other failures count
	 * only towards the failures in a row
	 */
	public void failed(long startedNanos, long nowNanos, Throwable error, boolean isOutage) {
		this.lastUsed = nowNanos;
		if (isPaused()) {
			return;
		}
		this.lastError = error;
		if (this.failedInARow.incrementAndGet() >= MAX_CONSECUTIVE_FAILURES && canPause()) {
			callBreaker(this.breaker::transitionToOpenState);
		}
		else if (isOutage) {
			callBreaker(() -> this.breaker.onError(nowNanos - startedNanos, TimeUnit.NANOSECONDS, error));
		}
		isPaused();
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
		isPaused();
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
			this.faultLogLimit.warn(LOGGER,
					"Circuit breaker '{}' failed to record an outcome; the attempt is not counted: {}",
					this.breaker.getName(), Errors.describe(ex));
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

	/**
	 * Whether an outage pause is in effect. It also records and logs a change of the
	 * breaker's state, which is why some callers ignore the result.
	 */
	public boolean isPaused() {
		boolean paused = switch (this.breaker.getState()) {
			case OPEN, HALF_OPEN, FORCED_OPEN -> true;
			default -> false;
		};
		if (paused != this.observed.state.paused()) {
			changed(paused);
		}
		return paused;
	}

	private void changed(boolean paused) {
		long now = this.time.nanoTime();
		Throwable error = this.lastError;
		CircuitState next = new CircuitState(this.breaker.getName(), paused, paused ? this.time.now() : null,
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
			this.withoutSuccess.reset();
			this.failedInARow.set(0);
			this.observed = new ObservedState(before.working.stopped(paused, this.laneTime.get().at(now)), now, next);
		}
		finally {
			this.stateLock.unlock();
		}
		if (!paused && now - before.sinceNanos >= LASTING_NANOS) {
			this.onChange.accept(false);
		}
		if (paused) {
			this.pauseLogLimit.warn(LOGGER,
					"Queue '{}' paused{}; one record per second is tried, and the queue resumes after the first success. "
							+ "If the records themselves are bad, {}",
					this.breaker.getName(),
					(next.reason() != null) ? " after repeated failures, last: " + next.reason() : "",
					this.settings.writesLetters() ? "dead-letter them with endpoint queuedlq, action give-up"
							: "correct the method, or use endpoint queues, action skip");
		}
		else {
			LOGGER.info("Queue '{}' resumed after a pause of {} s", this.breaker.getName(),
					TimeUnit.NANOSECONDS.toSeconds(now - before.sinceNanos));
		}
	}

	/** Detects that many records time out, although others succeed. */
	public PartialOutage partialOutage() {
		return this.partialOutage;
	}

	/**
	 * A clock that stops during outage pauses and operators' pauses, so that they do not
	 * count as time in which a record fails.
	 * @return nanoseconds since an arbitrary origin
	 */
	public long workingNanos(long nowNanos) {
		return this.observed.working.at(this.laneTime.get().at(nowNanos));
	}

	/**
	 * Nanoseconds since the last outage pause ended, or since this circuit was created; 0
	 * during a pause.
	 */
	public long nanosSinceLastPause(long nowNanos) {
		ObservedState current = this.observed;
		return current.state.paused() ? 0 : nowNanos - current.sinceNanos;
	}

	/**
	 * The part of the last {@code nanos} in which the lane was certainly not paused. Time
	 * before the last outage pause, or before this circuit was created, does not count.
	 */
	public long withoutPauses(long nanos, long nowNanos) {
		long known = Math.min(nanos, nanosSinceLastPause(nowNanos));
		Stopwatch lane = this.laneTime.get();
		long sinceResumed = lane.isStopped() ? 0 : Math.min(known, nowNanos - lane.changedNanos());
		// Only the sum of the operators' pauses is known, and some may be older.
		return Math.max(sinceResumed, known - (nowNanos - lane.at(nowNanos)));
	}

	/** Current state, for endpoints and meters. */
	public CircuitState state() {
		isPaused();
		return this.observed.state.in(this.breaker.getState().name());
	}

	/** Last known state, its start, and the lane's time without outage pauses. */
	private record ObservedState(Stopwatch working, long sinceNanos, CircuitState state) {

	}

}
