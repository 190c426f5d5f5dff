package io.queuestarter.internal.control.jobs;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;

/**
 * Thrown when a job cannot start because another job works on the same dead letters.
 */
public final class JobRunningException extends QueueException {

	private static final long serialVersionUID = 1L;

	private final String job;

	JobRunningException(String job, String instance, @Nullable String host) {
		super("Job '" + job + "' is already working on these dead letters, on instance " + instance
				+ ((host != null) ? " (" + host + ")" : ""), null);
		this.job = job;
	}

	/** Id of the other job. */
	public String getJob() {
		return this.job;
	}

}
