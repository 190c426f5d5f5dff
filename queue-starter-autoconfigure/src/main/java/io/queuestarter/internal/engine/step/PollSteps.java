package io.queuestarter.internal.engine.step;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The steps of one consumer, in their order. <em>Consumer thread only.</em>
 */
public final class PollSteps {

	private static final Logger LOGGER = LoggerFactory.getLogger(PollSteps.class);

	private final String queueId;

	private final TimeSource time;

	private final PollStep[] steps;

	public PollSteps(String queueId, TimeSource time, PollStep... steps) {
		this.queueId = queueId;
		this.time = time;
		this.steps = steps;
	}

	/** Runs all steps. Each gets a new time, because the one before may have waited. */
	public void run() {
		for (PollStep step : this.steps) {
			step.run(this.time.nanoTime());
		}
	}

	/** Time until the earliest deadline of a step, or {@link PollStep#NO_DEADLINE}. */
	public long nanosUntilDue(long nowNanos) {
		long earliest = PollStep.NO_DEADLINE;
		for (PollStep step : this.steps) {
			earliest = Math.min(earliest, step.nanosUntilDue(nowNanos));
		}
		return earliest;
	}

	/**
	 * Closes all steps. A failure is only logged, because the other steps and the Kafka
	 * consumer must still be closed, or their sockets leak.
	 */
	public void close() {
		for (PollStep step : this.steps) {
			try {
				step.close();
			}
			catch (RuntimeException ex) {
				LOGGER.warn("Queue '{}' could not close a part of its consumer; it closes the others", this.queueId,
						ex);
			}
		}
	}

}
