package io.queuestarter.internal.control.jobs;

import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobView;

/**
 * Is informed by {@link DeadLetterJobs} about the jobs of this instance. {@code
 * QueueAudit} implements it to publish audit events. It is called on the thread that
 * starts or cancels the job, or on the job's thread. Its exceptions are logged, and do
 * not affect the job.
 */
public interface JobListener {

	/** A job was started. */
	void started(JobView job, JobRequest request);

	/**
	 * A job was cancelled. It may still wait for dead letters in flight.
	 * @param by who cancelled it
	 */
	void cancelled(JobView job, String by);

	/** A job has ended. */
	void ended(JobView job);

}
