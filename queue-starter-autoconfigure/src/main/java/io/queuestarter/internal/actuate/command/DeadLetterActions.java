package io.queuestarter.internal.actuate.command;

import java.security.Principal;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.search.ContentSearch;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.JobRunningException;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.control.jobs.plan.Plan;
import io.queuestarter.internal.control.jobs.plan.Planner;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.JournalMergeResults;

/**
 * Handles the write requests of the endpoint {@code queuedlq}. All parameters are checked
 * before anything starts. <em>Thread-safe.</em>
 * <p>
 * A merge, purge or replay is a dry run by default. It returns a plan: the expected
 * counts, and an id that encodes the parameters and the end offsets. A request with that
 * id starts the job, which stops at those offsets, so it takes no letter that came later.
 * With {@code dryRun=false} and no id, the job starts without a plan.
 * <p>
 * The action {@code give-up} is no job. It dead-letters the records that wait in an
 * outage pause.
 */
public final class DeadLetterActions {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeadLetterActions.class);

	private static final String GIVE_UP = "give-up";

	private static final List<String> ACTIONS = List.of("merge", "purge", "replay", GIVE_UP);

	/**
	 * The parameter in a plan id that lists the letters which the plan could not decode.
	 * The job does not decode them either, or it could take more letters than the plan
	 * has counted.
	 */
	private static final String UNDECODED = "undecoded";

	/** The parameter in a plan id with the number of letters to move. */
	private static final String TO_MOVE = "toMove";

	/**
	 * Parameters that do not change which letters a job takes. The request that executes
	 * a plan may therefore set them.
	 */
	private static final List<String> AFTER_PLAN = List.of("rate", JobOptions.TRY_FIRST, JobOptions.IGNORE_LISTENER,
			JobOptions.BEFORE_WAITING);

	private final DeadLetterJobs jobs;

	private final Planner planner;

	private final QueueAudit audit;

	private final PayloadAccess access;

	private final int mergeRate;

	private final Reports reports;

	/**
	 * The plans that this instance has executed, by plan id, so that a repeated request
	 * does not start a second job.
	 */
	private final Map<String, PlanExecution> executions = new ConcurrentHashMap<>();

	/**
	 * Creates the actions.
	 * @param jobs runs the jobs
	 * @param planner creates the plans
	 * @param audit audit trail for actions that are not jobs
	 * @param access who may select dead letters by their content
	 * @param mergeRate default number of dead letters merged per second, 0 for no limit
	 * @param reports the reports of all instances
	 */
	public DeadLetterActions(DeadLetterJobs jobs, Planner planner, QueueAudit audit, PayloadAccess access,
			int mergeRate, Reports reports) {
		this.reports = reports;
		this.jobs = jobs;
		this.planner = planner;
		this.audit = audit;
		this.access = access;
		this.mergeRate = mergeRate;
	}

	/**
	 * Name of the user, as one line of limited length. Some logins let users choose it.
	 * @param context security context of the web or JMX request
	 * @return the name, or {@code anonymous} without a login or name
	 */
	public static String nameOf(@Nullable SecurityContext context) {
		Principal user = (context != null) ? context.getPrincipal() : null;
		String name = (user != null) ? user.getName() : null;
		return (name != null) ? Text.shortened(Text.oneLine(name), OperatorText.MAX_LENGTH) : "anonymous";
	}

	public WebEndpointResponse<?> act(Queue queue, Map<String, String> given, @Nullable SecurityContext user) {
		ActionParameters parameters = new ActionParameters(given);
		String name = parameters.required("action", ACTIONS);
		if (name.equalsIgnoreCase(GIVE_UP)) {
			return giveUp(queue, parameters, nameOf(user));
		}
		JobAction action = action(name);
		boolean dryRun = parameters.flag("dryRun", true);
		String planId = parameters.text("planId");
		if (planId != null && !dryRun) {
			return executePlan(queue, action, planId, parameters, user);
		}
		if (planId != null) {
			throw new InvalidParameterException("planId", planId, List.of("only with \"dryRun\": false"));
		}
		this.access.requireAllowed(user, given);
		JobRequest request = request(queue, action, parameters, user);
		if (dryRun) {
			return plan(queue, given, request);
		}
		checkConfirmation(queue, request, parameters.text("confirm"));
		return accepted(start(queue, request));
	}

	private WebEndpointResponse<?> plan(Queue queue, Map<String, String> given, JobRequest request) {
		Plan plan = this.planner.plan(queue, request);
		List<String> undecoded = plan.request().filter().content().undecoded();
		if (undecoded.size() > ContentSearch.MAX_UNDECODED) {
			throw new ProblemException("queue/not-compared", "Too many letters cannot be compared", 409,
					"The deserializer has failed or was too slow for more than " + ContentSearch.MAX_UNDECODED
							+ " letters.",
					"Try again if it needs a schema registry, or leave these letters out with a filter such as 'exception' or 'from'.");
		}
		Map<String, String> parameters = new HashMap<>(given);
		parameters.put(TO_MOVE, Long.toString(plan.toMove()));
		if (!undecoded.isEmpty()) {
			parameters.put(UNDECODED, String.join(",", undecoded));
		}
		Instant expires = queue.time().brokerNow().plus(PlanId.VALIDITY);
		PlanId id = new PlanId(queue.id(), expires, parameters, Objects.requireNonNull(plan.request().ends()));
		return new WebEndpointResponse<>(Planned.of(MistakenComment.warning(request), plan, id.text(), expires,
				confirmation(queue, request), JournalMergeResults.areKnown(queue, request.target(), this.reports)));
	}

	private WebEndpointResponse<GivenUp> giveUp(Queue queue, ActionParameters parameters, String by) {
		parameters.refuse("omit it for action give-up", "planId", "target", "rate", "max", "value", "headers",
				"confirm", JobOptions.IGNORE_LISTENER, JobOptions.IGNORE_MAX_MERGES, JobOptions.TRY_FIRST,
				JobOptions.BEFORE_WAITING, JobOptions.INCLUDE_SUPERSEDED);
		parameters.refuseFilters("omit it for action give-up");
		boolean dryRun = parameters.flag("dryRun", true);
		GivenUp result = dryRun ? GivenUp.count(queue, this.reports) : QueueCommands.auditedIfUnconfirmed(
				() -> GivenUp.execute(queue, this.reports, by, Objects.toString(parameters.reason(), "")),
				() -> this.audit.publishCommand("QUEUE_GIVEN_UP", queue.id(), "", by, parameters.reason(), null));
		if (!dryRun) {
			this.audit.publishGiveUp(queue.id(), result.records(), by, parameters.reason());
		}
		return new WebEndpointResponse<>(result);
	}

	private static JobAction action(String text) {
		if (!ACTIONS.contains(text.toLowerCase(Locale.ROOT))) {
			throw new InvalidParameterException("action", text, ACTIONS);
		}
		return JobAction.valueOf(text.toUpperCase(Locale.ROOT));
	}

	private JobRequest request(Queue queue, JobAction action, ActionParameters parameters,
			@Nullable SecurityContext user) {
		LetterFilter filter = parameters.filter(queue,
				this.access.contents(queue, user, Integer.MAX_VALUE).newSearch());
		String target = parameters.text("target", "handler");
		JobOptions options = parameters.options(
				action != JobAction.PURGE && target.equals("handler") && queue.settings().properties().isOrdered());
		boolean asksToGoFirst = parameters.flag(JobOptions.BEFORE_WAITING, false);
		// Letters that go before waiting records must all be stored before the pause
		// ends.
		boolean stores = asksToGoFirst || (options.beforeWaiting() && queue.state() == QueueState.PAUSED);
		int rate = (int) parameters.number("rate", (action == JobAction.MERGE && !stores) ? this.mergeRate : 0, 0,
				1_000_000);
		long max = parameters.number("max", Long.MAX_VALUE, 1, Long.MAX_VALUE);
		Edit edit = null;
		if (action == JobAction.REPLAY) {
			edit = parameters.edit();
			max = 1;
			parameters.requireOneLetter(queue);
		}
		else {
			parameters.refuse("omit it unless the action is replay", "value", "headers");
		}
		if (action == JobAction.PURGE) {
			parameters.refuse("omit it for action purge", "target", JobOptions.IGNORE_MAX_MERGES, JobOptions.TRY_FIRST,
					JobOptions.INCLUDE_SUPERSEDED);
		}
		else {
			parameters.refuse("omit it unless the action is purge", JobOptions.IGNORE_LISTENER);
		}
		JobRequest request = new JobRequest(action, filter, target(queue, action, target), rate, max, edit, null,
				nameOf(user), parameters.reason(), options);
		if (asksToGoFirst) {
			requireAbleToGoFirst(queue, request);
		}
		return request;
	}

	/** Rejects an explicit {@code beforeWaiting} where it could not keep its promise. */
	private static void requireAbleToGoFirst(Queue queue, JobRequest request) {
		if (request.action() == JobAction.PURGE || request.target().kind() != JobTarget.Kind.HANDLER) {
			throw cannotGoFirst("omit it unless letters go to the handler");
		}
		if (!queue.settings().properties().isOrdered() || !queue.topics().sideTopics().areConfigured()) {
			throw cannotGoFirst("omit it unless the queue has ordering and a side topic");
		}
		if (request.options().tryFirst() != 0) {
			throw cannotGoFirst("omit either it or tryFirst, because no letter runs while the queue is paused");
		}
	}

	private static InvalidParameterException cannotGoFirst(String advice) {
		return new InvalidParameterException(JobOptions.BEFORE_WAITING, "true", List.of(advice));
	}

	private JobTarget target(Queue queue, JobAction action, String text) {
		return switch (text) {
			case "handler" -> JobTarget.HANDLER;
			case "source" -> JobTarget.SOURCE;
			default -> {
				if (action == JobAction.REPLAY || queue.topics().deadLetters().contains(text)
						|| !TopicState.isLegalName(text) || !queue.cluster().writtenTopics().state(text).exists()) {
					throw new InvalidParameterException("target", text,
							(action == JobAction.REPLAY) ? List.of("handler", "source") : List.of("handler", "source",
									"an existing topic that is not a dead-letter topic of this queue"));
				}
				yield JobTarget.topic(text);
			}
		};
	}

	private void checkConfirmation(Queue queue, JobRequest request, @Nullable String confirm) {
		String expected = confirmation(queue, request);
		if (expected == null || expected.equals(confirm)) {
			return;
		}
		String warning = MistakenComment.warning(request);
		String detail = (request.action() == JobAction.PURGE) ? "A purge is final."
				: "Without a filter, the action applies to all dead letters.";
		throw new ProblemException(
				new Problem("queue/confirm", "Please confirm", 409, (warning != null) ? warning + " " + detail : detail,
						"Send \"confirm\": \"" + expected + "\" to continue.", List.of(expected)));
	}

	/**
	 * Returns the text that a request must send as {@code confirm}: the dead-letter
	 * topic, or the queue's id if several topics are affected. If records would be
	 * deleted, it starts with {@code delete}. So a script written to mark dead letters as
	 * resolved never deletes them.
	 * @return null unless the request is a purge, or has no filter
	 */
	private static @Nullable String confirmation(Queue queue, JobRequest request) {
		if (request.action() != JobAction.PURGE && !request.isOfAll()) {
			return null;
		}
		String topic = request.filter().topic();
		Set<String> topics = queue.topics().deadLetters();
		String name = (topic != null) ? topic : (topics.size() == 1) ? topics.iterator().next() : queue.id();
		return request.isPurgeOfAll() ? "delete " + name : name;
	}

	private WebEndpointResponse<?> executePlan(Queue queue, JobAction action, String planId,
			ActionParameters parameters, @Nullable SecurityContext user) {
		parameters.refuse("omit it with planId: the plan defines it", "target", "max", "value", "headers",
				JobOptions.IGNORE_MAX_MERGES, JobOptions.INCLUDE_SUPERSEDED);
		parameters.refuseFilters("omit it with planId: the plan defines it");
		PlanId plan = PlanId.parse(planId);
		if (plan == null || !plan.queue().equals(queue.id()) || plan.expires().isBefore(queue.time().brokerNow())
				|| !action.name().equalsIgnoreCase(plan.parameters().get("action"))) {
			throw new ProblemException("queue/unknown-plan", "No such plan", 404,
					"'planId' is no plan for this action and queue, is incomplete or has expired.",
					"Create a plan with \"dryRun\": true. It is valid for 10 minutes.");
		}
		this.access.requireAllowed(user, plan.parameters());
		Map<String, String> planned = new HashMap<>(plan.parameters());
		for (String name : AFTER_PLAN) {
			String value = parameters.text(name);
			if (value != null) {
				planned.put(name, value);
			}
		}
		ActionParameters ofPlan = new ActionParameters(planned);
		Long toMove = planned.containsKey(TO_MOVE) ? Long.valueOf(ofPlan.number(TO_MOVE, 0, 0, Long.MAX_VALUE)) : null;
		JobRequest request = request(queue, action, ofPlan, user)
			.until(new PlanEnds(plan.ends().offsets(), plan.ends().topics(), plan.expires().minus(PlanId.VALIDITY),
					toMove))
			.by(nameOf(user), parameters.reason());
		request.filter()
			.content()
			.leaveUndecoded(StringUtils.commaDelimitedListToSet(plan.parameters().get(UNDECODED)));
		checkConfirmation(queue, request, parameters.text("confirm"));
		this.executions.values().removeIf((other) -> other.expires.isBefore(queue.time().brokerNow()));
		// A plan whose job has waited in vain can be executed again without the wait.
		return accepted(this.executions
			.computeIfAbsent(planId + " " + request.options().ignoresListener(),
					(id) -> new PlanExecution(plan.expires()))
			.startOnce(() -> start(queue, request)));
	}

	private Started start(Queue queue, JobRequest request) {
		try {
			JobView job = this.jobs.start(queue, request);
			this.reports.reportNow(queue);
			String warning = MistakenComment.warning(request);
			if (warning != null) {
				LOGGER.warn("Job '{}' of queue '{}': {}", job.id(), queue.id(), warning);
			}
			return new Started(warning, job);
		}
		catch (JobRunningException ex) {
			throw new ProblemException(Problem.jobRunning(ex));
		}
	}

	private static WebEndpointResponse<Started> accepted(Started started) {
		return new WebEndpointResponse<>(started, 202);
	}

	/**
	 * Starts the job of a plan once, and answers repeated requests with that job. Each
	 * plan has its own lock, because starting a job calls the broker and listeners.
	 */
	private final class PlanExecution {

		private final Instant expires;

		@GuardedBy("this")
		private @Nullable String job;

		PlanExecution(Instant expires) {
			this.expires = expires;
		}

		synchronized Started startOnce(Supplier<Started> start) {
			String startedJobId = this.job;
			if (startedJobId == null) {
				Started started = start.get();
				this.job = started.job().id();
				return started;
			}
			JobView earlier = DeadLetterActions.this.jobs.find(startedJobId)
				.orElseThrow(() -> new ProblemException("queue/plan-carried-out", "Plan already executed", 409,
						"Job '" + startedJobId + "' executed this plan and is no longer listed.",
						"Create a new plan with \"dryRun\": true."));
			return new Started(null, earlier);
		}

	}

	/**
	 * Response to a started job.
	 *
	 * @param warning why the request may not mean what it does, or {@code null}
	 * @param job the job
	 */
	public record Started(@Nullable String warning, JobView job) {

	}

	/**
	 * Response to a dry run.
	 *
	 * @param warning why the request may not mean what it does, or {@code null}
	 * @param action the requested action
	 * @param filter the filter as parsed
	 * @param target target of the dead letters, or {@code null} for a purge
	 * @param deletes whether a purge deletes records instead of marking them as resolved
	 * @param rate maximum number of dead letters per second, 0 for no limit
	 * @param plan expected counts
	 * @param planId id to execute the plan with
	 * @param expiresAt when the plan expires
	 * @param confirm the text that its execution needs as {@code confirm}, or
	 * {@code null}
	 * @param seesResults whether a merge learns if its letters succeed. If not, it always
	 * pauses after those of {@code tryFirst}
	 */
	public record Planned(@Nullable String warning, String action, Map<String, Object> filter, @Nullable String target,
			boolean deletes, int rate, Counts plan, String planId, Instant expiresAt, @Nullable String confirm,
			boolean seesResults) {

		static Planned of(@Nullable String warning, Plan plan, String id, Instant expires, @Nullable String confirm,
				boolean seesResults) {
			JobRequest request = plan.request();
			return new Planned(warning, request.action().name().toLowerCase(Locale.ROOT),
					request.filter().parsedValues(),
					(request.action() != JobAction.PURGE) ? request.target().toString() : null, request.isPurgeOfAll(),
					request.rate(),
					new Counts(plan.matched(), plan.toMove(), plan.notDeleted(), plan.keptFrom(), plan.scanned(),
							plan.toScan(), plan.complete(), plan.perException(), plan.perTarget(), plan.old(),
							plan.skipped(), plan.estimated(), plan.obstacles(), plan.unseenByListener(),
							plan.earlierLetters(), plan.laterLetters()),
					id, expires, confirm, seesResults);
		}

	}

	/**
	 * Expected result of a job.
	 *
	 * @param matched unresolved dead letters that match the filter
	 * @param toMove how many of them the job merges or purges
	 * @param notDeleted how many letters a purge of all only marks as resolved, because
	 * letters of others come before them
	 * @param keptFrom by partition, the offset at which that purge stops deleting
	 * @param scanned dead letters read
	 * @param toScan number of records to read in total
	 * @param complete whether all dead letters were read; if not, the counts and the job
	 * cover only these
	 * @param perException dead letters to move, by exception
	 * @param perTarget dead letters to move, by target
	 * @param old dead letters to move that are older than {@code dlq.warn-age}, so that
	 * services may have forgotten their idempotency keys
	 * @param skipped matching dead letters that would stay, by reason
	 * @param estimated duration at the requested rate, or {@code null} without a rate
	 * @param obstacles what prevents records from being deleted, by partition
	 * @param unseenByListener letters that a purge of all would wait for, because the
	 * dead-letter listener has not finished them
	 * @param earlierLetters letters outside the job that must run before those that it
	 * leaves out as {@code earlier_letter}; up to 100 positions
	 * @param laterLetters the letters that it leaves out for these
	 */
	public record Counts(long matched, long toMove, long notDeleted, Map<String, Long> keptFrom, long scanned,
			long toScan, boolean complete, Map<String, Long> perException, Map<String, Long> perTarget, long old,
			Map<String, Long> skipped, @Nullable Duration estimated, Map<String, String> obstacles,
			long unseenByListener, List<String> earlierLetters, List<String> laterLetters) {

	}

}
