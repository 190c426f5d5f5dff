package io.queuestarter.settle;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.Attempt;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.FailedAttempts;
import io.queuestarter.dispatch.Dispatcher;
import io.queuestarter.dispatch.Pace;
import io.queuestarter.outage.Circuit;

/**
 * Spares a record that has reached its limit if the others fail, too. If all do, the
 * queue pauses. With few records or keys, too few fail in a row to open the circuit
 * breaker. <em>Thread-safe.</em>
 *
 * @param rule the limits
 * @param dispatcher knows whether records wait for their key
 * @param pace knows the latest successes
 * @param keys those whose last record has timed out for good
 */
record Blame(FailureRule rule, Dispatcher<Delivery> dispatcher, Pace pace, HangingKeys keys) {

	/** So many keys do not hang by chance, all at once. */
	private static final int HANGING_KEYS = 5;

	/**
	 * A record that hangs like the one before it stands for the later ones of its key.
	 */
	private static final int SAME_KEY_WEIGHT = 3;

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
		this.keys.deadLettered(orderKey(attempt), nowNanos);
		return true;
	}

	/**
	 * Notes a timeout, and returns whether it counts like an outage, because many records
	 * time out.
	 */
	boolean isPartialOutage(Attempt attempt, long nowNanos) {
		Delivery delivery = attempt.delivery();
		Circuit circuit = attempt.circuit();
		long took = nowNanos - attempt.startedNanos();
		FailedAttempts failures = delivery.failed();
		// Bad records are moved together, so only copies from an outage count once more.
		if (failures.isEmpty() ? failures.isCounted() && !failures.hasOutage() : failures.hasTimedOut()) {
			circuit.timeouts()
				.timedOutAgain(this.dispatcher.waitingForTurn() > 0, took, circuit.workingNanos(nowNanos));
		}
		else {
			int weight = this.keys.hangsAgain(orderKey(attempt), attempt.startedNanos(), nowNanos) ? SAME_KEY_WEIGHT
					: 1;
			circuit.timeouts().timedOut(delivery.startNumber(), weight, took, circuit.workingNanos(nowNanos));
		}
		return circuit.partialOutage() != null;
	}

	/** A record that succeeds after a timeout no longer speaks for an outage. */
	void succeeded(Attempt attempt) {
		Delivery delivery = attempt.delivery();
		if (delivery.hasFailed() && delivery.failed().hasTimedOut()) {
			attempt.circuit().timeouts().recovered(delivery.startNumber());
		}
	}

	private @Nullable Object orderKey(Attempt attempt) {
		return this.dispatcher.isOrdered() ? attempt.delivery().orderKey() : null;
	}

}
