package io.queuestarter.internal.engine.handler;

import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.CurrentContext;
import io.queuestarter.internal.base.log.LogContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.AttemptScope;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.handler.pool.CallPermits;

/**
 * The thread context of one attempt: its MDC entries, its observation, and the lane and
 * zone headers that are passed on to records which the handler sends. The worker opens
 * the scope before it calls the handler, and closes it afterwards. {@link #run} gives the
 * same MDC to another thread, such as one that reports an asynchronous result.
 * <em>Thread-safe</em>, except that only the worker opens and closes it.
 */
final class HandlerScope extends TransactionGuard.Call implements AttemptScope {

	private final HandlerEnvironment environment;

	private final Attempt attempt;

	private final @Nullable ObservedAttempt observed;

	/** Worker thread only; the thread's earlier log context. */
	private LogContext before = LogContext.EMPTY;

	/** Volatile; entries that the observer has put into the MDC, such as a trace id. */
	private volatile @Nullable LogContext traced;

	HandlerScope(HandlerEnvironment environment, Attempt attempt, @Nullable ObservedAttempt observed) {
		this.environment = environment;
		this.attempt = attempt;
		this.observed = observed;
	}

	/**
	 * Sets up the worker thread. Throws if memory runs out; the caller must close the
	 * scope even then.
	 */
	void open() {
		this.before = LogContext.current();
		TransactionGuard.set(this);
		this.attempt.sends().enter();
		if (this.observed != null) {
			this.observed.enter();
			// Copies the MDC before the record's entries are added, because those would
			// be expensive to copy.
			this.traced = LogContext.current();
		}
		try {
			this.environment.fillMdc(this.attempt);
		}
		catch (Throwable ex) {
			this.environment.logIncompleteMdc(this.attempt, ex);
		}
		if (this.attempt.delivery().context().hasLanesOrZones()) {
			CurrentContext.set(this.attempt);
		}
	}

	/**
	 * Restores the worker thread and removes MDC entries that the handler left behind.
	 * Must not throw, because the attempt still has to end.
	 */
	void close() {
		TransactionGuard.set(null);
		this.attempt.sends().leave();
		if (this.attempt.delivery().context().hasLanesOrZones()) {
			CurrentContext.set(null);
		}
		if (this.observed != null) {
			this.observed.leave();
		}
		this.before.set();
	}

	@Override
	public boolean isCutOff() {
		return this.attempt.isCutOff();
	}

	@Override
	public boolean hasReportedFailure() {
		return this.attempt.hasEndedWithoutSuccess() && !this.attempt.isCutOff();
	}

	@Override
	public CallPermits newPermits() {
		return new CallPermits(this.environment.lane(), List.of(this.attempt));
	}

	@Override
	public IdentityRule identities() {
		return this.environment.identities();
	}

	@Override
	public void run(Runnable task) {
		LogContext trace = this.traced;
		LogContext.run(() -> {
			if (trace != null) {
				trace.add();
			}
			this.environment.fillMdc(this.attempt);
		}, task);
	}

	@Override
	public void concluded(AttemptOutcome outcome, @Nullable Throwable error) {
		if (this.observed != null) {
			this.observed.concluded(outcome, error);
		}
	}

}
