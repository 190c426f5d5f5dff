package io.queuestarter.settle;

import java.time.Duration;
import java.util.List;

import io.queuestarter.delivery.Attempt;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.dispatch.Dispatcher;
import io.queuestarter.dispatch.Pace;
import io.queuestarter.outage.Circuit;
import io.queuestarter.outage.TimeoutShare;

/**
 * Spares a record that has reached its limit if the others fail, too. If all do, the
 * queue pauses. With few records or keys, too few fail in a row to open the circuit
 * breaker. <em>Thread-safe.</em>
 *
 * @param rule the limits
 * @param dispatcher knows whether records wait for their key
 * @param pace knows the latest successes
 */
record Blame(FailureRule rule, Dispatcher<Delivery> dispatcher, Pace pace) {

	/** So many keys do not hang by chance, all at once. */
	private static final int HANGING_KEYS = 5;

	/** Notes an outage, and returns whether the record is dead-lettered for it. */
	boolean ofOutage(Attempt attempt, boolean isOverLimit, Throwable cause, long nowNanos) {
		Delivery delivery = attempt.delivery();
		Object id = List.of(delivery.source(), delivery.assignment().stage().original(attempt.record()).offset());
		Circuit circuit = attempt.circuit();
		Duration silence = circuit.lookedDown(id, nowNanos);
		// Another record may have just started the pause.
		if (!isOverLimit || circuit.isPaused() || (this.rule.pausesAfter(silence) && circuit.pause(cause))) {
			return false;
		}
		circuit.gaveUp(id);
		return true;
	}

	/** The same for a timeout. */
	boolean ofTimeout(Attempt attempt, boolean isOverLimit, Throwable cause, long nowNanos) {
		Circuit circuit = attempt.circuit();
		if (attempt.attempt() == 1 && !this.pace.isOvertaken(attempt.startedNanos(), nowNanos)) {
			circuit.unanswered(1);
		}
		if (!isOverLimit || circuit.isPaused() || (circuit.unansweredCount() >= HANGING_KEYS
				&& this.dispatcher.waitingForTurn() > 0 && circuit.pause(cause))) {
			return false;
		}
		circuit.unanswered(-1);
		return true;
	}

	/**
	 * Whether a timeout counts like an outage, because many new records time out. A copy
	 * knows only when it was moved, and not when it first failed.
	 */
	static boolean isPartialOutage(Attempt attempt, Duration failing, long nowNanos) {
		TimeoutShare timeouts = attempt.circuit().timeouts();
		return (attempt.delivery().history().attempts() > 0) ? timeouts.highSince(nowNanos) != null
				: timeouts.isHighAfter(nowNanos - failing.toNanos(), nowNanos);
	}

}
