package io.queuestarter.internal.engine.delivery.attempt;

import org.jspecify.annotations.Nullable;

/**
 * What surrounds one attempt: its log context (MDC), its observation, and the rule that
 * gives its record an id. The attempt keeps the scope, because its result may arrive on
 * another thread than the handler's. <em>Thread-safe.</em>
 */
public interface AttemptScope {

	/**
	 * No log context and no observation.
	 */
	AttemptScope NONE = new AttemptScope() {

		@Override
		public IdentityRule identities() {
			return new IdentityRule("", IdentityRule.RECORD);
		}

		@Override
		public void run(Runnable task) {
			task.run();
		}

		@Override
		public void concluded(AttemptOutcome outcome, @Nullable Throwable error) {
		}

	};

	/** How the queue identifies records. */
	IdentityRule identities();

	/**
	 * Runs a task with the attempt's log context. Calls no user code besides the task.
	 */
	void run(Runnable task);

	/**
	 * Records the outcome. Never blocks or throws; only the first outcome counts.
	 * @param error the failure, or {@code null}
	 */
	void concluded(AttemptOutcome outcome, @Nullable Throwable error);

}
