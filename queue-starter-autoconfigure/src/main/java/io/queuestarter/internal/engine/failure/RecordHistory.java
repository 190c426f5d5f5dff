package io.queuestarter.internal.engine.failure;

import java.time.Duration;

/**
 * What is known about a record when one of its attempts fails. The {@link FailureRule}
 * needs it to decide whether the record's retries are exhausted.
 *
 * @param faults earlier attempts that were counted as its own fault
 * @param outages earlier attempts that were counted as an outage
 * @param failingFor time since its first failure, without pauses
 * @param refusedFor time since a busy service first refused it; zero if none has
 * @param isMerged whether an operator has merged it from the dead-letter topic
 * @param isInFailedBatch whether its batch has failed without naming a record
 */
public record RecordHistory(int faults, int outages, Duration failingFor, Duration refusedFor, boolean isMerged,
		boolean isInFailedBatch) {

	/** Whether further refusals count as an outage. */
	public boolean isRefusedTooLong() {
		return this.refusedFor.compareTo(FailureClassifier.LONGEST_BUSY) >= 0;
	}

}
