package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptEndedException;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.attempt.RequestState;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.outage.OutagePause;
import io.queuestarter.internal.engine.pace.TenantDelays;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * Receives the outcome of each attempt of a lane, and settles, retries or dead-letters
 * its record. It also times out overdue attempts. If a result, a timeout and a
 * cancellation race, only the first counts. <em>Thread-safe; never blocks.</em>
 */
public final class Settler implements AttemptResultListener {

	private static final Logger LOGGER = LoggerFactory.getLogger(FailureLog.SETTLE_LOGGER);

	private static final Duration NOT_STARTED_PAUSE = Duration.ofSeconds(1);

	private final Dispatcher<Delivery> dispatcher;

	private final OutcomeApplier applier;

	private final ParkedRecords parkedRecords;

	private final StuckHandlers stuckHandlers;

	private final RecordInterventions interventions;

	private final Outcomes outcomes;

	private final TimeSource time;

	private final ListenerDecisions listenerDecisions;

	private final Refusals refusals;

	private final ServiceHealth health;

	private final FailureHandler failureHandler;

	private final TenantFailures tenantFailures = new TenantFailures();

	private final SlowRecordWatch slowRecords;

	private final LogLimit outOfMemoryLogLimit;

	private final LogLimit failedStartLogLimit;

	private final LogLimit lateFailureLogLimit;

	/**
	 * Creates a settler.
	 * @param queue id of the queue
	 * @param routes destinations of dead letters; without a dead-letter topic, a record
	 * is retried forever
	 * @param onFatalError called on {@code OutOfMemoryError}, or if an outcome could not
	 * be applied; the state of the record is unknown then
	 */
	public Settler(String queue, FailureRule rule, Backoff backoff, Routes routes, CopyWriter copyWriter,
			Dispatcher<Delivery> dispatcher, ConcurrencyLimit concurrencyLimit, ParkedRecords parkedRecords,
			StuckHandlers stuckHandlers, Outcomes outcomes, TimeSource time, Consumer<Throwable> onFatalError) {
		this.dispatcher = dispatcher;
		this.applier = new OutcomeApplier(dispatcher, outcomes, onFatalError);
		this.parkedRecords = parkedRecords;
		this.stuckHandlers = stuckHandlers;
		this.interventions = new RecordInterventions(routes, copyWriter, this.applier, parkedRecords, stuckHandlers,
				new GivenUpBacklogs(parkedRecords.limits().outages()), dispatcher.isOrdered(), time);
		this.outcomes = outcomes;
		this.time = time;
		FailedRecords records = new FailedRecords(backoff, new RetryBudget(time.nanoTime()), parkedRecords,
				this.interventions, routes, outcomes, new FailureLog(queue, time::nanoTime), time);
		this.listenerDecisions = new ListenerDecisions(this.applier, records, parkedRecords, outcomes);
		this.refusals = new Refusals(dispatcher, concurrencyLimit, parkedRecords.limits().busy());
		this.health = new ServiceHealth(dispatcher, concurrencyLimit, this.refusals, parkedRecords.limits(),
				rule.holding(), time);
		this.failureHandler = new FailureHandler(rule, this.health, concurrencyLimit, this.refusals, records,
				this.listenerDecisions, this.tenantFailures, time);
		this.slowRecords = new SlowRecordWatch(dispatcher, time);
		this.outOfMemoryLogLimit = new LogLimit(time::nanoTime);
		this.failedStartLogLimit = new LogLimit(time::nanoTime);
		this.lateFailureLogLimit = new LogLimit(time::nanoTime);
	}

	public TenantFailures tenantFailures() {
		return this.tenantFailures;
	}

	/** Lets a busy service hold its tenant. Call it before the first record. */
	public void holdTenantsIn(TenantDelays delays) {
		this.refusals.holdTenantsIn(delays);
	}

	@Override
	public void entered(Attempt attempt) {
		this.stuckHandlers.entered(attempt);
	}

	@Override
	public void left(Attempt attempt) {
		this.stuckHandlers.left(attempt);
	}

	@Override
	public void handled(Attempt attempt) {
		succeeded(attempt, RecordEvent.Kind.PROCESSED);
	}

	private void succeeded(Attempt attempt, RecordEvent.Kind kind) {
		if (attempt.delivery().settle(attempt)) {
			this.applier.conclude(attempt, () -> {
				if (this.health.provesNothing(attempt)) {
					concludeWithoutEvidence(attempt, kind);
					return;
				}
				long now = this.time.nanoTime();
				OutagePause pause = attempt.outagePause();
				// The call no longer counts as running, so its circuit must hear of it at
				// once.
				this.health.succeeded(attempt, now);
				this.outcomes.acknowledged(attempt, kind);
				this.slowRecords.succeeded(now - attempt.clock().startedNanos());
				attempt.trace().concluded(AttemptOutcome.ACKED, null);
				this.parkedRecords.limits().outages().openIfEnded(pause);
			});
		}
		else if (attempt.isCutOff()) {
			this.outcomes.late(attempt);
		}
	}

	@Override
	public void duplicate(Attempt attempt) {
		this.outcomes.duplicate();
		succeeded(attempt, RecordEvent.Kind.DUPLICATE);
	}

	@Override
	public void filtered(Attempt attempt) {
		if (attempt.delivery().settle(attempt)) {
			this.applier.conclude(attempt, () -> concludeWithoutEvidence(attempt, RecordEvent.Kind.FILTERED));
		}
	}

	/**
	 * The record has not tested the service, so in an outage pause another is tried at
	 * once.
	 */
	private void concludeWithoutEvidence(Attempt attempt, RecordEvent.Kind kind) {
		this.outcomes.acknowledged(attempt, kind);
		attempt.trace().concluded(AttemptOutcome.ACKED, null);
		this.parkedRecords.limits().outages().tryAnother(attempt.outagePause());
	}

	@Override
	public void failed(Attempt attempt, Throwable error) {
		if (Failures.isOutOfMemory(error)) {
			this.applier.applyResult(attempt, () -> {
				attempt.trace().concluded(AttemptOutcome.CANCELLED, error);
				this.applier.stop(attempt.delivery(), error);
			});
			this.outOfMemoryLogLimit.warn(LOGGER,
					"Handler of {} ran out of memory; the record is dead-lettered if that repeats", attempt);
			return;
		}
		Throwable cause = Failures.unwrap(error);
		boolean first = applyFailure(attempt, cause);
		if (!first && !attempt.isCutOff() && !(cause instanceof AttemptEndedException)) {
			// Only the class name is logged, because the exception's toString() is user
			// code and may throw.
			this.lateFailureLogLimit.warn(LOGGER,
					"Handler of {} threw {} after it had reported a result; that result still applies", attempt,
					cause.getClass().getName());
		}
	}

	/**
	 * Handles a record of a failed batch, if the exception does not say which record is
	 * bad.
	 */
	@Override
	public void failedTogether(Attempt attempt, Throwable error) {
		this.applier.applyResult(attempt, () -> this.failureHandler.threw(attempt, Failures.unwrap(error), true));
	}

	/** Queues a record again that its batch did not reach. That uses up no attempt. */
	@Override
	public void notReached(Attempt attempt) {
		this.applier.applyResult(attempt, () -> {
			Delivery delivery = attempt.delivery();
			this.failureHandler.notReached(attempt);
			if (delivery.move(DeliveryState.DECIDING, DeliveryState.QUEUED)) {
				Objects.requireNonNull(delivery.queue()).resubmit(delivery);
			}
		});
	}

	@Override
	public void partlyCommitted(Attempt attempt, Throwable error) {
		this.listenerDecisions.rejectPartlyCommitted(attempt, error);
	}

	@Override
	public void retryAfter(Attempt attempt, Duration delay) {
		applyFailure(attempt, new QueueRetryException(delay));
	}

	@Override
	public void rejected(Attempt attempt, String reason) {
		applyFailure(attempt, new QueueRejectException(reason));
	}

	/**
	 * Handles a failure, and returns whether it was the first outcome of the attempt.
	 */
	private boolean applyFailure(Attempt attempt, Throwable cause) {
		return this.applier.applyResult(attempt, () -> this.failureHandler.threw(attempt, cause, false));
	}

	@Override
	public void notStarted(Delivery delivery, Throwable error) {
		if (Failures.isOutOfMemory(error)) {
			this.applier.stop(delivery, error);
		}
		else if (delivery.park(DeliveryState.QUEUED, WaitReason.RETRY,
				this.time.nanoTime() + NOT_STARTED_PAUSE.toNanos())) {
			this.parkedRecords.schedule(delivery, NOT_STARTED_PAUSE);
			this.failedStartLogLimit.warn(LOGGER, "Attempt for {} could not start; next attempt in {} ms", delivery,
					NOT_STARTED_PAUSE.toMillis(), error);
		}
	}

	@Override
	public void slotUnused(int slot) {
		this.dispatcher.release(slot);
	}

	@Override
	public void abandoned(Attempt attempt) {
		attempt.run(() -> this.applier.conclude(attempt, () -> {
			this.outcomes.abandoned();
			this.health.cancelled();
			attempt.trace().concluded(AttemptOutcome.CANCELLED, null);
		}));
		this.stuckHandlers.add(attempt, this.time.nanoTime());
	}

	/**
	 * Times out and cancels overdue attempts, releases slots of stuck handlers and asks
	 * the limits again. Must not be called concurrently.
	 */
	public void runPeriodicChecks() {
		long nowNanos = this.time.nanoTime();
		this.dispatcher.forEachInFlight((delivery) -> {
			Attempt attempt = delivery.attempt();
			if (attempt != null && attempt.isOverdue(nowNanos)) {
				timeOut(attempt, nowNanos);
			}
		});
		this.stuckHandlers.cancelAndRelease(nowNanos, this.outcomes::stuck);
		this.parkedRecords.wakeDue();
		this.refusals.update(nowNanos);
		this.interventions.givenUp().forgetEndedPauses();
		this.parkedRecords.limits().update();
		this.slowRecords.checkIfDue(nowNanos);
	}

	private void timeOut(Attempt attempt, long nowNanos) {
		RequestState request = attempt.request();
		String obstacle = (request != null) ? request.obstacle() : null;
		TimeoutException timeout = new TimeoutException(
				"Not processed before " + attempt.deadline() + FailureHandler.missingAcknowledgmentHint(attempt)
						+ ((obstacle != null) ? "; the request was still waiting for " + obstacle : ""));
		// With the handler's stack, logs and dead letters show where it hangs.
		timeout.setStackTrace(attempt.cancellation().stack().toArray(StackTraceElement[]::new));
		if (this.applier.cutOff(attempt, () -> {
			this.outcomes.timedOut();
			attempt.trace().concluded(AttemptOutcome.TIMED_OUT, timeout);
			this.failureHandler.timedOut(attempt, timeout, obstacle != null);
		})) {
			attempt.cancellation().cancel();
			this.stuckHandlers.add(attempt, nowNanos);
		}
	}

	/** Detects that slow records delay quick records. */
	public SlowRecordWatch slowRecords() {
		return this.slowRecords;
	}

	/**
	 * Carries out the decisions of a plain {@code @KafkaListener} that runs as a queue.
	 */
	public ListenerDecisions listenerDecisions() {
		return this.listenerDecisions;
	}

	/**
	 * Moves, skips, retries or dead-letters records outside the normal course, for
	 * example for an operator.
	 */
	public RecordInterventions interventions() {
		return this.interventions;
	}

	/** Whether a failing record holds its key. */
	public Holding holding() {
		return this.failureHandler.rule().holding();
	}

	/** Records settled by their handler. */
	public long handledCount() {
		return this.outcomes.acknowledgedCount();
	}

	public Outcomes outcomes() {
		return this.outcomes;
	}

}
