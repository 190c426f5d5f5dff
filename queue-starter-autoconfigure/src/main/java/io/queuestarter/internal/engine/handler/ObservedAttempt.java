package io.queuestarter.internal.engine.handler;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.handler.AttemptObserver.Observed;

/**
 * Ends the observation of an attempt once its handler has returned and its outcome is
 * known. Exceptions of an observer do not affect the record. <em>Thread-safe.</em>
 */
/*
 * The worker sets "left", and the thread that decides the result sets "conclusion". Each
 * then checks the other field, so at least one of them sees both. Removing the
 * observation atomically ensures that it ends only once.
 */
final class ObservedAttempt {

	private final QueueThreads threads = QueueThreads.likeCurrent();

	private final AtomicReference<@Nullable Observed> observed;

	private final Consumer<Throwable> errorListener;

	private final AtomicReference<@Nullable Conclusion> conclusion = new AtomicReference<>();

	/** Volatile; set by the worker. */
	private volatile boolean left;

	ObservedAttempt(Observed observed, Consumer<Throwable> errorListener) {
		this.observed = new AtomicReference<>(observed);
		this.errorListener = errorListener;
	}

	/**
	 * Called before the handler. Throws only if memory runs out, because the handler must
	 * not be called then.
	 */
	void enter() {
		Observed current = this.observed.get();
		try {
			if (current != null) {
				current.enter();
			}
		}
		catch (Throwable ex) {
			if (Failures.isOutOfMemory(ex)) {
				throw ex;
			}
			reportError(ex);
		}
	}

	void leave() {
		Observed current = this.observed.get();
		if (current != null) {
			guarded(current, Observed::leave);
		}
		this.left = true;
		endIfOver();
	}

	/**
	 * Records the outcome. After a timeout or cancellation, the observation ends in the
	 * common pool, because observers are user code and must not run on the timer or
	 * consumer thread.
	 */
	void concluded(AttemptOutcome outcome, @Nullable Throwable error) {
		if (!this.conclusion.compareAndSet(null, new Conclusion(outcome, error)) || !this.left) {
			return;
		}
		if (outcome.isCutOff()) {
			this.threads.runInCommonPool(this::endIfOver);
		}
		else {
			endIfOver();
		}
	}

	private void endIfOver() {
		Conclusion last = this.conclusion.get();
		if (last == null) {
			return;
		}
		Observed ending = this.observed.getAndSet(null);
		if (ending != null) {
			guarded(ending, (observation) -> observation.end(last.outcome(), last.error()));
			// Drops the exception, because the attempt may stay in memory during a long
			// retry delay.
			this.conclusion.set(new Conclusion(last.outcome(), null));
		}
	}

	private void guarded(Observed current, Consumer<Observed> call) {
		try {
			call.accept(current);
		}
		catch (Throwable ex) {
			reportError(ex);
		}
	}

	private void reportError(Throwable error) {
		try {
			this.errorListener.accept(error);
		}
		catch (Throwable ex) {
			// Logging failed, for example without memory. The attempt must still end.
		}
	}

	private record Conclusion(AttemptOutcome outcome, @Nullable Throwable error) {

	}

}
