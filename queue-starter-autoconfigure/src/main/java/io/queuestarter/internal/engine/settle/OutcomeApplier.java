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
final class OutcomeApplier {

	private final Dispatcher<Delivery> dispatcher;

	private final Consumer<Throwable> fatal;

	/** Set before the queue starts. */
	private Consumer<Attempt> unfinished = (attempt) -> {
	};

	OutcomeApplier(Dispatcher<Delivery> dispatcher, Consumer<Throwable> fatal) {
		this.dispatcher = dispatcher;
		this.fatal = fatal;
	}

	/** Applies the handler's result unless the attempt is already decided. */
	boolean answer(Attempt attempt, Runnable consequence) {
		boolean first = attempt.claim();
		if (first) {
			conclude(attempt, consequence);
		}
		return first;
	}

	/** Ends an attempt without the handler's result, unless it is already decided. */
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
			if (attempt.delivery().state() != DeliveryState.SETTLED && !attempt.delivery().awaitsResult()) {
				this.unfinished.accept(attempt);
			}
		}
		catch (Throwable ex) {
			// The decision may be applied only in part, so the record's state is unknown.
			stop(attempt.delivery(), ex);
			attempt.concluded(AttemptOutcome.CANCELLED, ex);
		}
		finally {
			if (attempt.freeSlot()) {
				this.dispatcher.release(attempt.slot());
			}
		}
	}

	/** Stops the queue first, so that no record waiting for this one runs before it. */
	void stop(Delivery delivery, Throwable error) {
		try {
			this.fatal.accept(error);
		}
		finally {
			delivery.letGo();
		}
	}

	/** Sets who learns of each attempt that has failed or was cancelled. */
	void onUnfinished(Consumer<Attempt> listener) {
		this.unfinished = listener;
	}

}
