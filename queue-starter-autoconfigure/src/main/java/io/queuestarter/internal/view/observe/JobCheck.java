package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a job on dead letters that has made no progress for a minute, because it keeps
 * all other jobs of its group from starting. The job's own thread cannot do that, since
 * it may be the one that hangs.
 */
public final class JobCheck {

	private static final Duration MAX_TIME_WITHOUT_PROGRESS = Duration.ofMinutes(1);

	private JobCheck() {
	}

	public static void report(Queue queue, DeadLetterJobs jobs) {
		queue.findings()
			.report("jobs",
					jobs.stalled(queue.id(), MAX_TIME_WITHOUT_PROGRESS)
						.stream()
						.map((job) -> finding(job, queue.time().now()))
						.toList());
	}

	private static Finding finding(JobView job, Instant now) {
		String name = job.action().name().toLowerCase(Locale.ROOT) + " job '" + job.id() + "'";
		if (job.status() == JobStatus.PAUSED) {
			return Finding.of(Finding.Kind.PAUSED, null, now,
					name + " is paused. No other job can start until you resume or cancel it");
		}
		return Finding.of(Finding.Kind.JOB_STUCK, null, now,
				name + " has made no progress for over a minute"
						+ ((job.waitsFor() != null) ? ", and waits for " + job.waitsFor() : "")
						+ ". No other job can start meanwhile. "
						+ ((job.status() == JobStatus.CANCELLING)
								? "It is cancelled; if it does not end, restart this instance"
								: "Remove the cause, or cancel the job; its unfinished letters stay"));
	}

}
