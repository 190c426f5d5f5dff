package io.queuestarter.internal.view.report;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.view.report.transport.ReceivedReports;

/**
 * The dead-letter jobs of all instances: those of this instance, and those that others
 * have reported. If an active job has not been reported for 30 seconds although reports
 * can be read, it is shown as failed, because its instance has probably died.
 *
 * @param jobs active jobs and the last 100 that ended, the latest first
 * @param age age of the oldest report on an active job
 * @param problem why jobs of other instances may be missing, or {@code null}
 */
public record GroupJobs(List<JobView> jobs, Duration age, @Nullable String problem) {

	private static final int MAX_ENDED_JOBS = 100;

	private static final String ABANDONED_ERROR = "Its instance has stopped reporting, and has probably died. What it resolved stays resolved; start the job again for the rest.";

	/**
	 * After this time without a report, a job counts as failed. An active job is reported
	 * every second.
	 */
	private static final Duration ABANDONED_AFTER = Duration.ofSeconds(30);

	static GroupJobs of(List<JobView> own, List<ReceivedReports.Dated<JobView>> reported, @Nullable String problem,
			Instant now) {
		Map<String, JobView> all = new HashMap<>();
		own.forEach((job) -> all.put(job.id(), job));
		Duration age = Duration.ZERO;
		for (ReceivedReports.Dated<JobView> report : reported) {
			JobView job = (problem == null && report.age(now).compareTo(ABANDONED_AFTER) > 0) ? abandoned(report)
					: report.value();
			if (all.putIfAbsent(job.id(), job) == null && !job.status().isEnded()) {
				age = Collections.max(List.of(age, report.age(now)));
			}
		}
		List<JobView> jobs = new ArrayList<>(all.values());
		jobs.sort(Comparator.comparing(JobView::created).reversed());
		jobs.removeAll(jobs.stream().filter((job) -> job.status().isEnded()).skip(MAX_ENDED_JOBS).toList());
		return new GroupJobs(jobs, age, problem);
	}

	private static JobView abandoned(ReceivedReports.Dated<JobView> report) {
		JobView job = report.value();
		return job.status().isEnded() ? job
				: job.with(job.filter(), JobStatus.FAILED, report.written(), ABANDONED_ERROR);
	}

	/**
	 * Whether a job may still run. That includes a job that is shown as failed only
	 * because its instance has stopped reporting.
	 */
	public static boolean mayRun(JobView job) {
		return !job.status().isEnded() || ABANDONED_ERROR.equals(job.lastError());
	}

	public Optional<JobView> find(String id) {
		return this.jobs.stream().filter((job) -> job.id().equals(id)).findAny();
	}

}
