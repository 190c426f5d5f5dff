package io.queuestarter.internal.engine.settle;

import java.time.Duration;

import io.queuestarter.QueueException;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.failure.AttemptFailure;
import io.queuestarter.internal.engine.failure.FailureClassifier;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * Carries out what an adopted listener or its Spring Kafka error handler has decided
 * about a record. An adopted listener is a plain {@code @KafkaListener} that runs as a
 * queue. These decisions do not count for circuit breakers or limits, and have no effect
 * on an attempt that already has an outcome. <em>Thread-safe; never blocks.</em>
 */
public final class ListenerDecisions {

	private final OutcomeApplier applier;

	private final FailedRecords failedRecords;

	private final ParkedRecords parkedRecords;

	private final Outcomes outcomes;

	/** Volatile; set before the queue starts. */
	private volatile boolean decidesFailures;

	ListenerDecisions(OutcomeApplier applier, FailedRecords failedRecords, ParkedRecords parkedRecords,
			Outcomes outcomes) {
		this.applier = applier;
		this.failedRecords = failedRecords;
		this.parkedRecords = parkedRecords;
		this.outcomes = outcomes;
	}

	/**
	 * Whether the listener's error handler decides about failures. The queue then does
	 * not dead-letter a failed record by itself, and retries a timeout without end.
	 */
	public boolean decidesFailures() {
		return this.decidesFailures;
	}

	public void decidesFailures(boolean decides) {
		this.decidesFailures = decides;
	}

	public void retry(Attempt attempt, Throwable error, Duration delay) {
		Throwable cause = Failures.unwrap(error);
		this.applier.applyResult(attempt,
				() -> this.failedRecords.retryAfter(delay, attempt, failureOf(cause), recordFailure(attempt, cause)));
	}

	/**
	 * Retries an already claimed attempt whose failure no error handler has seen, such as
	 * a timeout.
	 */
	void retryWithoutEnd(Attempt attempt, AttemptFailure failure) {
		this.failedRecords.retryAfter(this.failedRecords.delayOf(attempt, failure), attempt, failure,
				recordFailure(attempt, failure.error()));
	}

	/**
	 * Records and logs a failed call of a batch listener. The attempt stays open, because
	 * the error handler may call the listener again.
	 */
	public void failedCall(Attempt attempt, Throwable error) {
		Throwable cause = Failures.unwrap(error);
		this.failedRecords.logFailure(attempt, failureOf(cause), recordFailure(attempt, cause),
				"its error handler decides about the batch");
	}

	/** Retries a record, and uses up no attempt. */
	public void nack(Attempt attempt, Duration delay) {
		this.applier.applyResult(attempt, () -> {
			attempt.delivery().failedAttempts().excludeLastAttempt();
			// The nack is recorded as a failure, so that the operators' page shows a
			// record that never gets further.
			QueueException cause = new QueueException("The listener called nack", null);
			recordFailure(attempt, cause);
			this.failedRecords.retryAfter(delay, attempt, failureOf(cause), "was refused with nack");
		});
	}

	/** Settles a failed record that the application's recoverer has taken. */
	public void recovered(Attempt attempt, Throwable error) {
		Throwable cause = Failures.unwrap(error);
		this.applier.applyResult(attempt, () -> {
			this.failedRecords.logFailure(attempt, failureOf(cause), recordFailure(attempt, cause),
					"the recoverer of its error handler has handled it");
			this.outcomes.recovered(attempt, cause);
			attempt.delivery().settle(DeliveryState.DECIDING);
			attempt.trace().concluded(AttemptOutcome.NACKED, cause);
		});
	}

	/**
	 * Dead-letters a failed record, or retries it if there is no dead-letter topic.
	 * @param calls how often the listener was called for it; the dead letter reports at
	 * least this number of attempts
	 */
	public void deadLetter(Attempt attempt, Throwable error, DeadLetterReason reason, int calls) {
		Throwable cause = Failures.unwrap(error);
		this.applier.applyResult(attempt, () -> {
			AttemptFailure failure = FailureClassifier.decidedElsewhere(cause, reason);
			int attempts = Math.max(calls, attempt.attempt());
			String description = recordFailure(attempt, cause);
			if (this.failedRecords.canDeadLetter(attempt)) {
				this.failedRecords.deadLetter(attempt, failure, attempts, description);
			}
			else {
				attempt.delivery().failedAttempts().decided(FailureRule.NO_DEAD_LETTER_TOPIC);
				this.failedRecords.keep(attempt, failure, description);
			}
		});
	}

	/**
	 * Rejects a record whose database work is committed, for any kind of handler. An
	 * error handler is not asked, because it would retry the record, or recover it as if
	 * its work were rolled back.
	 */
	public void rejectPartlyCommitted(Attempt attempt, Throwable error) {
		this.outcomes.note(attempt, RecordEvent.Kind.PARTLY_COMMITTED);
		if (this.decidesFailures) {
			deadLetter(attempt, error, DeadLetterReason.NACK, 1);
		}
		else {
			attempt.failed(error);
		}
	}

	/** Stops the queue, and leaves the record unsettled. */
	public void stop(Attempt attempt, Throwable error) {
		this.applier.cutOff(attempt, () -> {
			attempt.trace().concluded(AttemptOutcome.CANCELLED, error);
			this.applier.stop(attempt.delivery(), error);
		});
	}

	/**
	 * Frees the slot of a record whose result comes later. Its key is freed too, unless
	 * the attempt {@link Attempt#hasLaterWork() waits for that work}.
	 * @param onEnd runs if the record is released or taken by an operator first
	 */
	public void awaitResult(Attempt attempt, Runnable onEnd) {
		Runnable ended = () -> {
			if (attempt.hold().isLaterWorkRunning()) {
				// The work goes on, and keeps the key as any cancelled call does.
				attempt.abandon();
			}
			else {
				this.outcomes.unfinished(attempt);
				attempt.trace().concluded(AttemptOutcome.CANCELLED, null);
			}
			onEnd.run();
		};
		if (!this.applier.applyResult(attempt, () -> {
			attempt.hold().markParked();
			attempt.delivery().onRelease(ended);
			attempt.delivery().park(DeliveryState.DECIDING, WaitReason.RESULT, Delivery.NOT_KNOWN);
		})) {
			onEnd.run();
		}
	}

	/** Settles a record that waits for the result of this attempt. */
	public void succeededLater(Attempt attempt) {
		if (isAwaited(attempt) && attempt.delivery().settle(DeliveryState.WAITING)) {
			this.outcomes.acknowledged(attempt, RecordEvent.Kind.PROCESSED);
			attempt.trace().concluded(AttemptOutcome.ACKED, null);
		}
	}

	/**
	 * Queues a record again whose asynchronous result has failed, so that a worker can
	 * handle the failure. The attempt keeps its number.
	 */
	public void failedLater(Attempt attempt, Throwable error) {
		if (isAwaited(attempt)) {
			attempt.trace().concluded(AttemptOutcome.RETRIED, error);
			attempt.delivery().failedAttempts().excludeLastAttempt();
			this.parkedRecords.dispatch(attempt.delivery());
		}
	}

	/**
	 * Notes in the journal of outcomes that a record was acknowledged after its call had
	 * returned.
	 */
	public void acknowledgedLater(Attempt attempt) {
		if (attempt.notes().acknowledge()) {
			this.outcomes.note(attempt, RecordEvent.Kind.ACKNOWLEDGED);
		}
	}

	/**
	 * Notes in the journal of outcomes that a record has failed with its batch, where
	 * another record may be the cause.
	 */
	public void failedInBatch(Attempt attempt) {
		this.outcomes.note(attempt, RecordEvent.Kind.BATCH_FAILED);
	}

	private static boolean isAwaited(Attempt attempt) {
		return attempt.delivery().attempt() == attempt && attempt.delivery().waits().awaitsResult();
	}

	private static AttemptFailure failureOf(Throwable cause) {
		return FailureClassifier.decidedElsewhere(cause, DeadLetterReason.RETRIES_EXHAUSTED);
	}

	/** Adds a failure to the record's history, and returns its text for the log. */
	private static String recordFailure(Attempt attempt, Throwable cause) {
		attempt.delivery().failedAttempts().decided(null);
		attempt.delivery()
			.failedAttempts()
			.add(cause, attempt.workingNanos(attempt.clock().startedNanos()), attempt.clock().startedNanos());
		return "failed with " + attempt.delivery().failures().lastError();
	}

}
