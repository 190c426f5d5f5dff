package io.queuestarter.internal.engine.failure;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.dispatch.limit.TimeoutCause;
import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.internal.engine.failure.Decision.Action;
import io.queuestarter.internal.engine.failure.Decision.Count;
import io.queuestarter.internal.engine.failure.Evidence.State;
import io.queuestarter.internal.engine.gate.Scope;

/**
 * Decides whether a failed record is retried or dead-lettered, or starts an outage pause.
 * The aim is that no record is dead-lettered for a failure of its service.
 * <p>
 * With 10 attempts and a {@code giveUpAfter} of an hour, an ordinary exception
 * dead-letters the record at its tenth failure, and an outage exception or a timeout only
 * after the hour. Failures do not count while the service is busy, overloaded or paused.
 * In an ordered queue, a limit may count only if it is set; see {@link Holding}. The
 * guide's page "Failures in detail" shows the rule as a picture. <em>Immutable.</em>
 *
 * @param maxAttempts attempts before a record is dead-lettered
 * @param giveUpAfter minimum time that a record is retried if its failures look like an
 * outage
 * @param exceptions the exceptions that mean an outage, or are not retried
 * @param holding which of the two limits count
 */
public record FailureRule(int maxAttempts, Duration giveUpAfter, ExceptionTypes exceptions, Holding holding) {

	/** The reason of {@link Action#KEEP}. */
	public static final String NO_DEAD_LETTER_TOPIC = "not dead-lettered: dlq.enabled is false";

	/** The reason to retry a record for which no limit counts. */
	public static final String HOLDS_KEY = "holds its key until it succeeds";

	private static final String TIME_HAS_PASSED = "retry.give-up-after has passed";

	/** As many as other queues allow by default. */
	private static final int FAILURES_UNTIL_HELD = 10;

	public FailureClassifier classifier() {
		return new FailureClassifier(this.exceptions);
	}

	/** The result depends on nothing but the arguments and the settings. */
	public Decision decide(AttemptFailure failure, RecordHistory history, Evidence evidence,
			boolean hasDeadLetterTopic) {
		if (failure.isRefusal()) {
			return new Decision(Action.RETRY, Count.NO_ATTEMPT, true, switch (evidence.scope()) {
				case LANE -> "not counted: the service is busy";
				case TENANT -> "not counted: the service of its tenant is busy";
				case CIRCUIT_KEY -> "not counted: the service of its circuit key is busy";
			});
		}
		// Throttling lowers the limit. So do refusals that have lasted long enough to
		// count as an outage, which have a scope below the lane.
		boolean lowersLimit = !isHeld(history) && (failure.isThrottled() || evidence.scope() != Scope.Kind.LANE
				|| (evidence.timeoutCause() != null && evidence.timeoutCause() != TimeoutCause.TASK));
		if (history.isInFailedBatch()) {
			return new Decision(Action.RETRY, Count.NO_ATTEMPT, lowersLimit, "not counted: its whole batch has failed");
		}
		Count count = countOf(failure, history, evidence.state());
		// A merged letter keeps the default limits, so that its job ends. So does a
		// timeout if attempts are limited, because the record itself may hang.
		boolean isLimitedTimeout = failure.kind() == Kind.TIMEOUT && this.holding.limitsAttempts();
		Holding limits = (history.isMerged() || isLimitedTimeout) ? Holding.OFF : this.holding;
		String finalReason = reasonNotToRetry(failure, evidence.state(), limits);
		if (finalReason != null) {
			return giveUp(count, lowersLimit, finalReason, hasDeadLetterTopic);
		}
		Evidence.Keys keys = evidence.keys();
		if (evidence.state() == State.PAUSED && keys != null && !this.giveUpAfter.isZero() && isOverdue(keys)) {
			return giveUp(count, lowersLimit, TIME_HAS_PASSED, hasDeadLetterTopic);
		}
		boolean isAtLimit = isAtLimit(count, history, limits);
		// An outage also pauses a queue that would write no letter.
		if (((isAtLimit || isAtLimit(count, history, Holding.OFF)) && doAllFail(evidence))
				|| (isAtLimit && keys != null && isHandlerBroken(keys))) {
			return new Decision(Action.PAUSE, count, lowersLimit, "not dead-lettered: the other records fail, too");
		}
		if (isAtLimit) {
			boolean isByAttempts = (count == Count.AS_FAULT && limits.limitsAttempts()) || !this.holding.limitsTime();
			return giveUp(count, lowersLimit, isByAttempts ? "retry.max-attempts is reached" : TIME_HAS_PASSED,
					hasDeadLetterTopic);
		}
		return new Decision(Action.RETRY, count, lowersLimit, reasonToRetry(count, evidence.state(), limits));
	}

	/**
	 * Whether a record has failed so often that it may hold its key for days. Its further
	 * failures say nothing about the load of its service.
	 */
	public boolean isHeld(RecordHistory history) {
		return history.faults() + history.outages() >= FAILURES_UNTIL_HELD && !history.isMerged()
				&& !(this.holding.limitsAttempts() && this.holding.limitsTime());
	}

	private static Decision giveUp(Count count, boolean lowersLimit, String reason, boolean hasDeadLetterTopic) {
		return hasDeadLetterTopic ? new Decision(Action.DEAD_LETTER, count, lowersLimit, reason)
				: new Decision(Action.KEEP, count, lowersLimit, NO_DEAD_LETTER_TOPIC);
	}

	/** A merged letter does not wait for the end of an outage. */
	private static Count countOf(AttemptFailure failure, RecordHistory history, State state) {
		if (state != State.WELL) {
			return Count.NOT_COUNTED;
		}
		return (failure.isOutage() && !history.isMerged()) ? Count.AS_OUTAGE : Count.AS_FAULT;
	}

	/**
	 * Why a record is dead-lettered at once, or null if it may be retried. In an outage
	 * pause, even an exception that is not retryable is retried, because the outage may
	 * have caused it. An unreadable record holds its key, because a schema registry or a
	 * new release may soon make it readable.
	 */
	private @Nullable String reasonNotToRetry(AttemptFailure failure, State state, Holding limits) {
		return switch (failure.kind()) {
			case REJECTED -> "the handler has rejected it";
			case UNREADABLE ->
				(state != State.NOTHING_READABLE && (!limits.applies() || classifier().asksForLetter(failure.error())))
						? "it cannot be read" : null;
			case NOT_RETRYABLE ->
				(state != State.PAUSED && state != State.MAY_PAUSE) ? "its exception is not retried" : null;
			default -> null;
		};
	}

	private boolean isAtLimit(Count count, RecordHistory history, Holding limits) {
		boolean isLate = limits.limitsTime() && history.failingFor().compareTo(this.giveUpAfter) >= 0;
		return switch (count) {
			case AS_FAULT -> limits.limitsAttempts() ? history.faults() + 1 >= this.maxAttempts : isLate;
			case AS_OUTAGE -> isLate && (!limits.limitsAttempts() || history.outages() + 1 >= this.maxAttempts);
			case NOT_COUNTED, NO_ATTEMPT -> false;
		};
	}

	private static String reasonToRetry(Count count, State state, Holding limits) {
		if (count == Count.AS_FAULT && !limits.limitsAttempts()) {
			return limits.limitsTime() ? "counted towards retry.give-up-after" : HOLDS_KEY;
		}
		if (count == Count.AS_OUTAGE && !limits.limitsTime()) {
			return HOLDS_KEY;
		}
		return switch (state) {
			case NOTHING_READABLE -> "not counted: no record of its topic has been readable";
			case PAUSED, WAS_PAUSED -> "not counted: it ran during an outage pause";
			case MAY_PAUSE -> "not counted: the other records fail, too";
			case OVERLOADED -> "not counted: the service is overloaded";
			case WELL -> (count == Count.AS_OUTAGE) ? "counted as an outage" : "counted towards retry.max-attempts";
		};
	}

	/**
	 * Whether the service is down although its circuit breaker is closed. With few
	 * records or keys, too few fail in a row to open the breaker. So it is enough that
	 * several records have met an outage for half of {@code
	 * giveUpAfter} while none has succeeded.
	 */
	private boolean doAllFail(Evidence evidence) {
		return !this.giveUpAfter.isZero() && evidence.downFor().compareTo(this.giveUpAfter.dividedBy(2)) >= 0;
	}

	/**
	 * Whether a dead letter would probably leave a gap in a key whose record is good.
	 * Many keys have failed, and none has succeeded for at least half of this record's
	 * retries. For a shorter time, quick failures may just have overtaken the successes.
	 */
	private boolean isHandlerBroken(Evidence.Keys keys) {
		Duration many = keys.manyFailingFor();
		return many != null && many.compareTo(keys.recordFailingFor().dividedBy(2)) >= 0 && !isOverdue(keys);
	}

	/** The records may be bad after all, so such a pause ends at the time limit. */
	private boolean isOverdue(Evidence.Keys keys) {
		return this.holding.limitsTime() && keys.recordFailingFor().compareTo(this.giveUpAfter) >= 0;
	}

}
