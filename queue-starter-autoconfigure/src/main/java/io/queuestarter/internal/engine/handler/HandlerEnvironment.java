package io.queuestarter.internal.engine.handler;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.CurrentContext;
import io.queuestarter.internal.base.log.LogContext;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.Diagnosis;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.handler.pool.PoolUser;

/**
 * Sets up worker threads for the handlers of one queue: the MDC, the observation, and the
 * lane and zone headers that are passed on to records which a handler sends.
 * <em>Thread-safe.</em>
 */
public final class HandlerEnvironment {

	private static final Logger LOGGER = LoggerFactory.getLogger(HandlerEnvironment.class);

	private final String queue;

	private final IdentityRule identities;

	private final boolean mdc;

	private final @Nullable AttemptObserver observer;

	private final PoolUser lane;

	private final Diagnosis diagnosis;

	private final LogLimit logLimit = new LogLimit(TimeSource.SYSTEM::nanoTime);

	/**
	 * Creates an environment.
	 * @param queue id of the queue
	 * @param identities its consumer group, and how it identifies records
	 * @param mdc whether to describe the record in the MDC
	 * @param observer observes attempts, or {@code null}
	 */
	public HandlerEnvironment(String queue, IdentityRule identities, boolean mdc, @Nullable AttemptObserver observer,
			PoolUser lane, Diagnosis diagnosis) {
		this.lane = lane;
		this.diagnosis = diagnosis;
		this.queue = queue;
		this.identities = identities;
		this.mdc = mdc;
		this.observer = observer;
	}

	/**
	 * Prepares the calling thread for an attempt.
	 * @return the scope; the same thread must close it after reporting the result
	 */
	HandlerScope begin(Attempt attempt) {
		attempt.trace().setDiagnosis(this.diagnosis);
		HandlerScope scope = new HandlerScope(this, attempt, observe(attempt));
		attempt.trace().attachScope(scope);
		try {
			scope.open();
		}
		catch (Throwable ex) {
			scope.close();
			throw ex;
		}
		return scope;
	}

	/**
	 * Prepares the calling thread for a batch. All its records belong to one lane.
	 * Records that the handler sends get the lane and zone headers of the first record.
	 * @return restores the thread; the same thread must run it after reporting the result
	 */
	Runnable begin(List<Attempt> attempts) {
		if (attempts.isEmpty()) {
			return () -> {
			};
		}
		for (Attempt attempt : attempts) {
			attempt.trace().setDiagnosis(this.diagnosis);
		}
		Attempt first = attempts.get(0);
		LogContext before = LogContext.current();
		Runnable end = () -> {
			CurrentContext.set(null);
			before.set();
		};
		try {
			fillBatchMdc(first);
			if (first.delivery().context().hasLanesOrZones()) {
				CurrentContext.set(first);
			}
			return end;
		}
		catch (Throwable ex) {
			end.run();
			throw ex;
		}
	}

	/**
	 * Observes one call of a batch listener, in the trace of one of its records.
	 * @param call the call; if it throws, its outcome counts as retried
	 */
	public void observeCall(Attempt attempt, Runnable call) {
		ObservedAttempt observed = observe(attempt);
		if (observed == null) {
			call.run();
			return;
		}
		try {
			observed.enter();
			call.run();
			observed.concluded(AttemptOutcome.ACKED, null);
		}
		catch (Throwable ex) {
			observed.concluded(AttemptOutcome.RETRIED, Failures.unwrap(ex));
			throw ex;
		}
		finally {
			observed.leave();
		}
	}

	void fillMdc(Attempt attempt) {
		if (!this.mdc) {
			return;
		}
		MDC.put("queue", this.queue);
		MDC.put("topic", attempt.record().topic());
		MDC.put("partition", Integer.toString(attempt.record().partition()));
		MDC.put("offset", Long.toString(attempt.record().offset()));
		MDC.put("attempt", Integer.toString(attempt.attempt()));
		MDC.put("lane", attempt.lane());
		String zone = attempt.zone();
		if (zone != null) {
			MDC.put("zone", zone);
		}
	}

	private void fillBatchMdc(Attempt first) {
		if (!this.mdc) {
			return;
		}
		try {
			MDC.put("queue", this.queue);
			MDC.put("lane", first.lane());
		}
		catch (Throwable ex) {
			logIncompleteMdc(first, ex);
		}
	}

	/**
	 * Logs that the MDC is incomplete. The record is still processed, unless memory ran
	 * out.
	 */
	void logIncompleteMdc(Attempt attempt, Throwable error) {
		if (Failures.isOutOfMemory(error)) {
			throw new QueueException("Out of memory while setting the MDC", error);
		}
		this.logLimit.warn(LOGGER, "MDC of {} is incomplete; the record is processed anyway", attempt, error);
	}

	/**
	 * Starts an observation, or returns null. Observation conventions, predicates and
	 * handlers are user code, so their exceptions are only logged, unless memory ran out.
	 */
	private @Nullable ObservedAttempt observe(Attempt attempt) {
		if (this.observer == null) {
			return null;
		}
		try {
			AttemptObserver.Observed observed = this.observer.begin(this.queue, this.identities.group(), attempt);
			return (observed != null) ? new ObservedAttempt(observed, (error) -> logObservationFailure(attempt, error))
					: null;
		}
		catch (Throwable ex) {
			if (Failures.isOutOfMemory(ex)) {
				throw ex;
			}
			logObservationFailure(attempt, ex);
			return null;
		}
	}

	private void logObservationFailure(Attempt attempt, Throwable error) {
		this.logLimit.warn(LOGGER, "Observation of {} failed; the record is processed anyway", attempt, error);
	}

	IdentityRule identities() {
		return this.identities;
	}

	PoolUser lane() {
		return this.lane;
	}

}
