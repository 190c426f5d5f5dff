package io.queuestarter.actuate;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.FilteredEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.lang.Nullable;

import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.command.DeadLetterActions;
import io.queuestarter.internal.actuate.command.GroupCommands;
import io.queuestarter.internal.actuate.guard.NotOnCloudFoundry;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Command.Action;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.JobCommands;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.GroupJobs;
import io.queuestarter.internal.view.report.Reports;

/**
 * Endpoint {@code queuejobs}: the jobs on dead letters, of all instances. It lists active
 * jobs and the last 100 that ended.
 */
@Endpoint(id = "queuejobs", defaultAccess = Access.READ_ONLY)
@FilteredEndpoint(NotOnCloudFoundry.class)
public class QueueJobsEndpoint {

	/**
	 * Time to wait for another instance to report a job that has just started, or has
	 * just followed a command.
	 */
	private static final Duration REPORT_DELAY = Duration.ofMillis(500);

	private final DeadLetterJobs jobs;

	private final Queues queues;

	private final Reports reports;

	/**
	 * Creates the endpoint.
	 * @param jobs the jobs of this instance
	 * @param queues the queues
	 * @param reports the reports of all instances
	 */
	public QueueJobsEndpoint(DeadLetterJobs jobs, Queues queues, Reports reports) {
		this.jobs = jobs;
		this.queues = queues;
		this.reports = reports;
	}

	/**
	 * Lists all jobs.
	 * @return the jobs, latest first
	 */
	@ReadOperation
	public JobList list() {
		GroupJobs all = this.reports.jobs();
		return new JobList(this.jobs.instance(), all.jobs(), all.age().toString(), all.problem());
	}

	/**
	 * Shows one job.
	 * @param id id of the job
	 * @return the job, or a problem
	 */
	@ReadOperation
	public WebEndpointResponse<?> find(@Selector String id) {
		return new WebEndpointResponse<>(job(id));
	}

	private JobView job(String id) {
		return this.jobs.find(id)
			.or(() -> this.reports.jobs().find(id))
			.or(() -> findAfterReportDelay(id))
			.orElseThrow(() -> unknown(id));
	}

	private Optional<JobView> findAfterReportDelay(String id) {
		this.reports.time().sleep(REPORT_DELAY);
		return this.reports.jobs().find(id);
	}

	/**
	 * Cancels a job. The job first finishes the dead letters in flight, within a minute.
	 * Resolved dead letters stay resolved.
	 * @param id id of the job
	 * @param securityContext the user
	 * @return the job, or a problem
	 */
	@DeleteOperation
	public WebEndpointResponse<?> cancel(@Selector String id, @Nullable SecurityContext securityContext) {
		return command(id, Action.CANCEL_JOB, securityContext, 202, (job) -> Problem.of("queue/job-ended",
				"Job already ended", 409, "Job '" + id + "' is already " + job.status() + ".", null));
	}

	/**
	 * Pauses or resumes a job.
	 * @param id id of the job
	 * @param action {@code pause} or {@code resume}
	 * @param securityContext the user
	 * @return the job, or a problem
	 */
	@WriteOperation
	public WebEndpointResponse<?> act(@Selector String id, @Nullable String action,
			@Nullable SecurityContext securityContext) {
		if (action == null || !List.of("pause", "resume").contains(action)) {
			throw new InvalidParameterException("action", (action != null) ? action : "", List.of("pause", "resume"));
		}
		return command(id, action.equals("pause") ? Action.PAUSE_JOB : Action.RESUME_JOB, securityContext, 200,
				(job) -> Problem.of("queue/job-status", "Not possible now", 409,
						"Job '" + id + "' is " + job.status() + " and cannot be " + action + "d.", null));
	}

	/**
	 * Carries out a command here if this instance has the job. Otherwise it sends the
	 * command to the other instances, unless the job has ended. A result of 1 means done,
	 * 0 means refused, and no result means no answer.
	 * @param status the HTTP status after a success
	 */
	private WebEndpointResponse<?> command(String id, Action action, @Nullable SecurityContext user, int status,
			Function<JobView, Problem> refusal) {
		JobView before = job(id);
		// The removal of a queue cancels its job.
		Queue queue = this.queues.find(before.queue()).orElseThrow(() -> new ProblemException(refusal.apply(before)));
		Instant now = queue.time().brokerNow();
		Command command = new Command(action, JobCommands.target(id), now, now.plus(GroupCommands.SHORT_VALIDITY),
				DeadLetterActions.nameOf(user), "");

		Integer local = new JobCommands(this.jobs).carryOut(command);
		this.reports.reportNow(queue);
		List<Integer> results = (local != null) ? List.of(local) : !GroupJobs.mayRun(before) ? List.of(0)
				: new GroupCommands(this.reports).askOne(queue, command).results(command);
		if (results.isEmpty()) {
			throw new ProblemException("queue/job-silent", "No answer", 503,
					"Instance " + before.instance() + " runs job '" + id + "', but has not confirmed the command.",
					"It may still follow within " + GroupCommands.SHORT_VALIDITY.toSeconds()
							+ " seconds. Look at the job, then try again.");
		}
		JobView after = this.jobs.find(id).or(() -> findAfterReportDelay(id)).orElse(before);
		return results.contains(1) ? new WebEndpointResponse<>(after, status) : refusal.apply(after).response();
	}

	private ProblemException unknown(String id) {
		GroupJobs all = this.reports.jobs();
		return new ProblemException(new Problem("queue/unknown-job", "No such job", 404,
				"Instance " + this.jobs.instance() + " knows no job '" + Text.shortened(id) + "'.",
				(all.problem() != null) ? "Ask the instance that runs the job. " + all.problem()
						: "The last 100 jobs that ended are kept for a week.",
				all.jobs().stream().map(JobView::id).toList()));
	}

	/**
	 * Response of the list.
	 *
	 * @param instance name of this instance
	 * @param jobs the jobs of all instances, latest first
	 * @param age age of the oldest report on an active job
	 * @param problem why jobs of other instances may be missing, or {@code null}
	 */
	public record JobList(String instance, List<JobView> jobs, String age, @Nullable String problem) {
	}

}
