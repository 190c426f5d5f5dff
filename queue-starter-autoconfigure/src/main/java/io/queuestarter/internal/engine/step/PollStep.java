package io.queuestarter.internal.engine.step;

import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * One step of the work that a consumer does between two polls. {@code ConsumerWiring}
 * lists the steps in their order. A step that has nothing to do must be cheap, and
 * allocate nothing. <em>Consumer thread only.</em>
 */
@FunctionalInterface
public interface PollStep {

	/** The step can wait for the next poll, however long this one takes. */
	long NO_DEADLINE = Long.MAX_VALUE;

	/** The deadline of a step that waits for something that does not end a poll. */
	long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	/** The shortest deadline for which Kafka's poll still waits. */
	long SHORTEST_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	/** Does the work that is due. Runs before each poll, also ahead of its deadline. */
	void run(long nowNanos);

	/**
	 * Time until the step must run again, which limits the next poll. It is asked after
	 * all steps have run, because a later step can give an earlier one new work.
	 */
	default long nanosUntilDue(long nowNanos) {
		return NO_DEADLINE;
	}

	/**
	 * Releases what the step holds, after the consumer's last commit. It can be called
	 * twice, and the step runs again if the consumer subscribes anew.
	 */
	default void close() {
	}

	/** A step with a deadline. */
	static PollStep of(PollStep run, LongUnaryOperator nanosUntilDue) {
		return new PollStep() {

			@Override
			public void run(long nowNanos) {
				run.run(nowNanos);
			}

			@Override
			public long nanosUntilDue(long nowNanos) {
				return nanosUntilDue.applyAsLong(nowNanos);
			}

			@Override
			public void close() {
				run.close();
			}

		};
	}

}
