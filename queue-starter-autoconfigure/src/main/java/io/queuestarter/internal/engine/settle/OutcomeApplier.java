package io.queuestarter.internal.engine.settle;

import java.util.function.Consumer;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Applies the outcome of each attempt exactly once. The first of handler result, timeout
 * and cancellation wins. <em>Thread-safe.</em>
 */
record OutcomeApplier(Dispatcher<Delivery> dispatcher, Outcomes outcomes, Consumer<Throwable> onFatalError) {

	/**
	 * Applies the handler's result. Returns false if the attempt already has an outcome.
	 */
	boolean applyResult(Attempt attempt, Runnable consequence) {
		boolean first = attempt.claim();
		if (first) {
			conclude(attempt, consequence);
		}
		return first;
	}

	/**
	 * Ends an attempt without the handler's result, as after a timeout. Returns false if
	 * the attempt already has an outcome.
	 */
	boolean cutOff(Attempt attempt, Runnable consequence) {
		boolean first = attempt.cutOff();
		if (first) {
			attempt.run(() -> conclude(attempt, consequence));
		}
		return first;
	}

	/** Applies a decision, then releases the slot if the handler has already returned. */
	void conclude(Attempt attempt, Runnable consequence) {
		try {
			consequence.run();
			if (attempt.delivery().state() != DeliveryState.SETTLED && !attempt.delivery().waits().awaitsResult()) {
				this.outcomes.unfinished(attempt);
				this.dispatcher.supersedeIfOutdated(attempt.delivery());
			}
		}
		catch (Throwable ex) {
			// The decision may be applied only in part, so the record's state is unknown.
			stop(attempt.delivery(), ex);
			attempt.trace().concluded(AttemptOutcome.CANCELLED, ex);
		}
		finally {
			if (attempt.hold().claimSlotIfEnded()) {
				this.dispatcher.release(attempt.hold().slot());
			}
		}
	}

	/**
	 * Stops the queue, and releases the record unsettled. The queue stops first, so that
	 * no record that waits for this record's key can overtake it.
	 */
	void stop(Delivery delivery, Throwable error) {
		try {
			this.onFatalError.accept(error);
		}
		finally {
			delivery.release();
		}
	}

}
