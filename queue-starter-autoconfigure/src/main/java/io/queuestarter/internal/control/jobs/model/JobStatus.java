package io.queuestarter.internal.control.jobs.model;

/**
 * Status of a job.
 */
public enum JobStatus {

	/** Waits for the assignment of the dead-letter topics. */
	PENDING,

	/** Moves or purges dead letters. */
	RUNNING,

	/** Waits until somebody resumes it. */
	PAUSED,

	/** Was cancelled and waits for dead letters in flight. */
	CANCELLING,

	/** Ended early because it was cancelled. */
	CANCELLED,

	/** Finished. Some dead letters may have been skipped or failed. */
	COMPLETED,

	/** Stopped by an error. */
	FAILED;

	public boolean isEnded() {
		return this == CANCELLED || this == COMPLETED || this == FAILED;
	}

}
