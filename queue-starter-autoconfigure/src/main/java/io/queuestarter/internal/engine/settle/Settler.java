package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.deadletter.CopyWriter;
import io.queuestarter.internal.engine.deadletter.DeadLetterReason;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.FailedAttempts;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.attempt.RequestState;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * Settles, retries or dead-letters each record by the first outcome of its attempt.
 * <em>Thread-safe; never blocks.</em>
 */
public final class Settler implements AttemptResultListener {

	private static final Logger LOGGER = LoggerFactory.getLogger(FailureLog.SETTLE);

	private static final Duration NOT_STARTED_PAUSE = Duration.ofSeconds(1);

	private final FailureRule rule;

	private final Routes routes;

	private final CopyWriter deadLetters;

	private final Dispatcher<Delivery> dispatcher;

	private final OutcomeApplier decisions;

	private final ConcurrencyLimit pace;

	private final ParkedRecords room;

	private final StuckHandlers stuckHandlers;

	private final RecordInterventions interventions;

	private final Outcomes outcomes;

	private final TimeSource time;

	private final Retries retries;

	private final ListenerDecisions ofListener;

	private final SharedFailureCheck sharedFailures;

	private final Slowdown slowdown;

	private final SlowRecordWatch slowRecords;

	private final LogLimit outOfMemory;

	private final LogLimit failedStarts;

	private final LogLimit failedAnswered;

	/**
	 * Creates a settler.
	 * @param queue id of the queue
	 * @param rule decides which failed records are dead-lettered
	 * @param backoff retry delays
	 * @param routes destinations of dead letters; without one, a record is retried
	 * forever
	 * @param deadLetters writes dead letters
	 * @param dispatcher dispatcher that owns the slots
	 * @param pace limits the records in flight
	 * @param room holds records until their next attempt
	 * @param stuckHandlers tracks stuck handlers
	 * @param outcomes counts outcomes
	 * @param time clock
	 * @param fatal called on {@code OutOfMemoryError}, or if an outcome could not be
	 * applied; the state of the record is unknown then
	 */
	public Settler(String queue, FailureRule rule, Backoff backoff, Routes routes, CopyWriter deadLetters,
			Dispatcher<Delivery> dispatcher, ConcurrencyLimit pace, ParkedRecords room, StuckHandlers stuckHandlers,
			Outcomes outcomes, TimeSource time, Consumer<Throwable> fatal) {
		this.rule = rule;
		this.routes = routes;
		this.deadLetters = deadLetters;
		this.dispatcher = dispatcher;
		this.decisions = new OutcomeApplier(dispatcher, fatal);
		this.pace = pace;
		this.room = room;
		this.stuckHandlers = stuckHandlers;
		this.interventions = new RecordInterventions(routes, deadLetters, this.decisions, room, stuckHandlers,
				dispatcher.isOrdered(), time);
		this.outcomes = outcomes;
		this.time = time;
		this.retries = new Retries(queue, backoff, room, pace, outcomes, time);
		this.ofListener = new ListenerDecisions(this.decisions, this.retries, routes, deadLetters, room, outcomes);
		this.sharedFailures = new SharedFailureCheck(rule, dispatcher, pace, new HangingKeys());
		this.slowdown = new Slowdown(queue, pace, time);
		this.slowRecords = new SlowRecordWatch(dispatcher, time);
		this.outOfMemory = new LogLimit(time::nanoTime);
		this.failedStarts = new LogLimit(time::nanoTime);
		this.failedAnswered = new LogLimit(time::nanoTime);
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

	private void succeeded(Attempt attempt, RecordEvent.Kind how) {
		if (attempt.delivery().settle(attempt)) {
			this.decisions.conclude(attempt, () -> {
				this.outcomes.acknowledged(attempt, how);
				long now = this.time.nanoTime();
				this.pace.succeeded(attempt.startedNanos(), now);
				attempt.circuit().succeeded(attempt.startedNanos(), now);
				this.slowRecords.succeeded(now - attempt.startedNanos());
				this.sharedFailures.succeeded(attempt);
				attempt.concluded(AttemptOutcome.ACKED, null);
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
			this.decisions.conclude(attempt, () -> {
				this.outcomes.acknowledged(attempt, RecordEvent.Kind.FILTERED);
				attempt.concluded(AttemptOutcome.ACKED, null);
				this.room.tryNext(attempt.circuit());
			});
		}
	}

	@Override
	public void failed(Attempt attempt, Throwable error) {
		if (Failures.isOutOfMemory(error)) {
			this.decisions.answer(attempt, () -> {
				attempt.concluded(AttemptOutcome.CANCELLED, error);
				this.decisions.stop(attempt.delivery(), error);
			});
			this.outOfMemory.warn(LOGGER,
					"Handler of {} ran out of memory; the record is dead-lettered if that repeats", attempt);
			return;
		}
		Throwable cause = Failures.unwrap(error);
		boolean first = answer(attempt, cause);
		if (!first && !attempt.isCutOff()) {
			// Not the exception itself: its toString() is user code and may throw.
			this.failedAnswered.warn(LOGGER,
					"Handler of {} threw {} after it had settled its record; the record stays settled", attempt,
					cause.getClass().getName());
		}
	}

	@Override
	public void failedTogether(Attempt attempt, Throwable error) {
		Throwable cause = Failures.unwrap(error);
		if (this.rule.isRefusal(cause)) {
			answer(attempt, cause);
			return;
		}
		this.decisions.answer(attempt, () -> {
			this.slowdown.after(attempt, cause);
			this.retries.retryAlone(attempt, "failed in a batch with " + Errors.describe(cause), cause);
			this.interventions.storeLongDelay(attempt, cause);
		});
	}

	@Override
	public void notReached(Attempt attempt) {
		this.decisions.answer(attempt, () -> {
			Delivery delivery = attempt.delivery();
			delivery.failed().countNothing();
			if (delivery.move(DeliveryState.DECIDED, DeliveryState.QUEUED)) {
				Objects.requireNonNull(delivery.queue()).giveBack(delivery);
			}
		});
	}

	@Override
	public void retryAfter(Attempt attempt, Duration delay) {
		answer(attempt, new QueueRetryException(delay));
	}

	@Override
	public void rejected(Attempt attempt, String reason) {
		answer(attempt, new QueueRejectException(reason));
	}

	/** Returns whether this was the first outcome. */
	private boolean answer(Attempt attempt, Throwable cause) {
		return this.decisions.answer(attempt, () -> {
			long now = this.time.nanoTime();
			if ((cause instanceof QueueBusyException || this.rule.isRefusal(cause))
					&& attempt.delivery().failed().startOrReadBusyNanos(now) < Retries.MOST_BUSY.toNanos()) {
				this.retries.retryBusy(attempt, cause, now);
			}
			else {
				fail(attempt, this.rule.reasonOf(cause, attempt.isCalled()), cause);
			}
		});
	}

	@Override
	public void notStarted(Delivery delivery, Throwable error) {
		if (Failures.isOutOfMemory(error)) {
			this.decisions.stop(delivery, error);
		}
		else if (delivery.park(DeliveryState.QUEUED, WaitReason.RETRY,
				this.time.nanoTime() + NOT_STARTED_PAUSE.toNanos())) {
			this.room.schedule(delivery, NOT_STARTED_PAUSE);
			this.failedStarts.warn(LOGGER, "Attempt for {} could not start; next attempt in {} ms", delivery,
					NOT_STARTED_PAUSE.toMillis(), error);
		}
	}

	@Override
	public void notBegun(int slot) {
		this.dispatcher.release(slot);
	}

	@Override
	public void abandoned(Attempt attempt) {
		attempt.run(() -> this.decisions.conclude(attempt, () -> {
			this.outcomes.abandoned();
			this.pace.cancelled();
			this.sharedFailures.mayHang(attempt);
			attempt.concluded(AttemptOutcome.CANCELLED, null);
		}));
		this.stuckHandlers.add(attempt, this.time.nanoTime());
	}

	/**
	 * Times out and cancels overdue attempts, releases slots of stuck handlers and
	 * dispatches records whose pause has ended. Must not be called concurrently.
	 */
	public void look() {
		long nowNanos = this.time.nanoTime();
		this.dispatcher.forEachInFlight((delivery) -> {
			Attempt attempt = delivery.attempt();
			if (attempt != null && attempt.isOverdue(nowNanos)) {
				RequestState request = attempt.request();
				String obstacle = (request != null) ? request.obstacle() : null;
				TimeoutException cause = new TimeoutException(
						"Not processed before " + attempt.deadline() + missingCall(attempt)
								+ ((obstacle != null) ? "; the request was still waiting for " + obstacle : ""));
				// Logs and dead letters then tell where the handler hangs.
				List<StackTraceElement> stack = attempt.stack();
				cause.setStackTrace(stack.toArray(StackTraceElement[]::new));
				if (this.decisions.cutOff(attempt, () -> {
					this.outcomes.timedOut();
					attempt.concluded(AttemptOutcome.TIMED_OUT, cause);
					if (attempt.isShared()) {
						this.sharedFailures.mayHang(attempt);
						this.slowdown.after(attempt, cause);
						this.retries.retryAlone(attempt, "timed out" + missingCall(attempt), cause);
					}
					else {
						fail(attempt, (obstacle != null) ? DeadLetterReason.OUTAGE : FailureRule.reasonOfTimeout(stack),
								cause);
					}
				})) {
					attempt.cancel();
					this.stuckHandlers.add(attempt, nowNanos);
				}
			}
		});
		this.stuckHandlers.look(nowNanos);
		this.room.look();
		this.slowRecords.look(nowNanos);
	}

	/**
	 * Whether slow records delay quick ones.
	 * @return the watch
	 */
	public SlowRecordWatch slowRecords() {
		return this.slowRecords;
	}

	public ListenerDecisions ofListener() {
		return this.ofListener;
	}

	private static String missingCall(Attempt attempt) {
		return attempt.awaitsAcknowledgment() ? ": the method returned, but acknowledge() was not called" : "";
	}

	/**
	 * Takes records out of the normal course.
	 * @return the interventions
	 */
	public RecordInterventions interventions() {
		return this.interventions;
	}

	/**
	 * Records settled by their handler.
	 * @return the number
	 */
	public long handledCount() {
		return this.outcomes.acknowledgedCount();
	}

	/** Updates the circuit first, since the rule depends on whether it is paused. */
	private void fail(Attempt attempt, DeadLetterReason supposed, Throwable cause) {
		long now = this.time.nanoTime();
		Delivery delivery = attempt.delivery();
		Circuit circuit = attempt.circuit();
		FailedAttempts failures = delivery.failed();
		// A merged record goes back to the dead-letter topic without waiting for an
		// outage to end.
		boolean merged = delivery.range().role().isSecondChance();
		if (this.ofListener.decidesFailures() && !merged) {
			this.ofListener.retryWithoutEnd(attempt, cause);
			return;
		}
		DeadLetterReason reason = (merged && supposed == DeadLetterReason.OUTAGE) ? DeadLetterReason.RETRIES_EXHAUSTED
				: supposed;
		boolean isUnreadable = FailureRule.isUnreadable(reason);
		boolean isOverloaded = !isUnreadable && this.slowdown.after(attempt, cause);
		if (!failures.isCounted() && delivery.history().attempts() == 0 && !Retries.isWish(cause) && !merged
				&& !isUnreadable && !this.sharedFailures.isOfOneTenant(attempt, cause, now)) {
			circuit.failed(attempt.startedNanos(), now, cause,
					reason == DeadLetterReason.OUTAGE || reason == DeadLetterReason.TIMEOUT);
		}
		boolean isSpared = reason == DeadLetterReason.TIMEOUT && !merged
				&& this.sharedFailures.isPartialOutage(attempt, now);
		failures.timedOut(reason == DeadLetterReason.TIMEOUT);
		boolean paused = circuit.isPaused() && !merged;
		long working = circuit.workingNanos(now);
		failures.add(cause, working - SharedFailureCheck.nanosAside(attempt, this.time, now));
		RequestState request = attempt.request();
		if (request != null && request.isRetry()) {
			failures.countRetry();
		}
		// A trial of a pause may time out after another has ended the pause.
		boolean wasPaused = paused || (!merged && circuit.workingSince(now) < now - attempt.startedNanos());
		Duration failing = Duration.ofNanos(working - failures.firstNanos());
		DeadLetterReason counted = isSpared ? DeadLetterReason.OUTAGE : reason;
		int attempts = (wasPaused || isOverloaded) ? 0 : failures.count(counted == DeadLetterReason.OUTAGE);
		boolean givenUp = this.rule.isGivenUp(counted, attempts, failing, paused);
		if (reason == DeadLetterReason.OUTAGE && !paused) {
			givenUp = this.sharedFailures.ofOutage(attempt, givenUp, cause, now);
		}
		else if (reason == DeadLetterReason.TIMEOUT && !paused && !merged) {
			givenUp = this.sharedFailures.ofTimeout(attempt, givenUp, cause, now);
		}
		String what = (reason == DeadLetterReason.TIMEOUT) ? "timed out" + missingCall(attempt)
				: "failed with " + failures.lastError();
		Destination destination = givenUp ? this.routes.deadLetter(delivery) : null;
		if (destination == null) {
			this.retries.retry(attempt, givenUp ? what + " and has no dead-letter topic" : what, cause);
			this.interventions.storeLongDelay(attempt, cause);
			return;
		}
		if (delivery.move(DeliveryState.DECIDED, DeliveryState.DEAD_LETTERING)) {
			this.retries.tell(attempt, what, cause, "it will be dead-lettered to '" + destination.topic() + "'");
			this.deadLetters.publish(delivery, new Failure(reason, attempt.attempt(), cause), destination);
		}
		attempt.concluded(AttemptOutcome.NACKED, cause);
		if (isUnreadable) {
			// Only for a record that leaves: one that stays would be tried again without
			// a break.
			this.room.tryNext(circuit);
		}
	}

}
