package io.queuestarter.internal.actuate.command;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.answer.RecordActions;
import io.queuestarter.internal.actuate.answer.TenantList.TenantAction;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Command.Action;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.control.commands.TenantCommand;
import io.queuestarter.internal.control.commands.TenantEndings;
import io.queuestarter.internal.control.commands.TenantPlan;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.EndedCount;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Handles the requests of the endpoint {@code queues} for one tenant: pausing and
 * resuming it, changing its rate, and skipping or dead-lettering its records with a plan.
 *
 * @param audit publishes the audit events
 * @param reports the reports of all instances
 */
public record TenantActions(QueueAudit audit, Reports reports) {

	private static final String PAUSE = "pause";

	private static final String RESUME = "resume";

	private static final String SKIP = "skip-tenant";

	private static final String DEAD_LETTER = "dead-letter-tenant";

	private static final String CANCEL = "cancel-tenant";

	/** The values of the parameter {@code action} that exist only for a tenant. */
	public static final List<String> NAMES = List.of(SKIP, DEAD_LETTER, CANCEL);

	/** More could fill the store, because each has the ends of all partitions. */
	private static final int MAX_ENDINGS = 10;

	/** In the id of a plan, whether its count has timed out. */
	private static final String AT_LEAST = "at-least";

	private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(5);

	/**
	 * Executes an action that has a tenant, or one of {@link #NAMES}.
	 * @param typed the tenant as it was typed, or {@code null} if the plan defines it
	 */
	public WebEndpointResponse<CommandResult> execute(Queue queue, @Nullable String name, @Nullable String typed,
			@Nullable String planId, QueueCommands.Request request) {
		if (name == null || !(name.equals(PAUSE) || name.equals(RESUME) || NAMES.contains(name))) {
			throw new InvalidParameterException("action", Objects.toString(name, ""),
					List.of(CANCEL, DEAD_LETTER, PAUSE, RESUME, SKIP, "any other action only without a tenant"));
		}
		refuse("target", request.target(), "omit it, because an action on a tenant covers all lanes and partitions");
		if (!name.equals(PAUSE)) {
			refuse("duration", request.duration(), "omit it for action " + name);
		}
		boolean hasPlan = name.equals(SKIP) || name.equals(DEAD_LETTER);
		if (hasPlan && StringUtils.hasText(planId)) {
			return start(queue, name, typed, planId, request);
		}
		refuse("planId", planId, "omit it for action " + name);
		if (typed == null) {
			throw new InvalidParameterException("tenant", "", List.of("the name of a tenant"));
		}
		String tenant = TenantCommand.nameOf(typed);
		return new WebEndpointResponse<>(switch (name) {
			case PAUSE ->
				give(queue, new TenantCommand(Action.PAUSE_TENANT, tenant, ""), "QUEUE_TENANT_PAUSED", request);
			case RESUME -> end(queue, Action.PAUSE_TENANT, tenant, "QUEUE_TENANT_RESUMED", request);
			case CANCEL -> cancel(queue, tenant, request);
			default -> plan(queue, name, tenant);
		});
	}

	/** Whether an action does not merely end an earlier one. */
	public static boolean beginsSomething(@Nullable String action) {
		return !RESUME.equals(action) && !CANCEL.equals(action);
	}

	private static void refuse(String parameter, @Nullable String value, String advice) {
		if (StringUtils.hasText(value)) {
			throw new InvalidParameterException(parameter, value, List.of(advice));
		}
	}

	/** Changes the rate of a tenant for all instances, or ends such a change. */
	public CommandResult changeRate(Queue queue, String setting, String typed, @Nullable String value,
			QueueCommands.Request request) {
		if (!setting.equals(LiveSetting.RATE.id())) {
			throw new InvalidParameterException("setting", setting,
					List.of(LiveSetting.RATE.id(), "any other setting only without a tenant"));
		}
		refuse("target", request.target(), "omit it, because the rate of a tenant covers all lanes");
		String tenant = TenantCommand.nameOf(typed);
		String text = Objects.toString(value, "").trim();
		return text.equalsIgnoreCase(QueueCommands.CONFIGURED)
				? end(queue, Action.LIMIT_TENANT, tenant, "QUEUE_TENANT_LIMIT_RESET", request)
				: give(queue, new TenantCommand(Action.LIMIT_TENANT, tenant, rateOf(text)), "QUEUE_TENANT_LIMIT_SET",
						request);
	}

	private static String rateOf(String text) {
		String allowed = "a rate above 0; to hold the tenant's records, use the action pause";
		try {
			WrittenRate rate = WrittenRate.parse(text);
			if (!rate.isZero()) {
				return rate.toString();
			}
		}
		catch (IllegalArgumentException ex) {
			allowed = String.valueOf(ex.getMessage());
		}
		throw new InvalidParameterException("value", text,
				List.of(allowed, "'" + QueueCommands.CONFIGURED + "' to end a change"));
	}

	private CommandResult give(Queue queue, TenantCommand command, String eventType, QueueCommands.Request request) {
		requireTenants(queue);
		Instant now = queue.time().brokerNow();
		Command stored = command.command(now, QueueCommands.expiryOf(now, request.duration()), request.by(),
				request.requiredReason());
		Commands commands = refreshed(queue);
		List<Command> inForce = commands.ofTenants();
		if (inForce.size() >= TenantCommand.MAX_IN_FORCE && !QueueCommands.isInForce(inForce, stored.target())) {
			throw new ProblemException("queue/too-many-tenant-commands", "Too many commands for tenants", 409,
					TenantCommand.MAX_IN_FORCE + " pauses and rates of tenants are in force; nothing was done.",
					"End one of them. A bean QueueTenantRate can limit or hold any number of tenants.");
		}
		QueueCommands.audited(() -> commands.give(stored), () -> this.audit.publishTenantCommand(eventType, queue.id(),
				command.tenant(), command.argument().isEmpty() ? null : command.argument(), request));
		return new GroupCommands(this.reports).awaitConfirmation(queue, stored.target(), stored);
	}

	/** A command may be ended even if the settings no longer have tenants. */
	private CommandResult end(Queue queue, Action action, String tenant, String eventType,
			QueueCommands.Request request) {
		String target = TenantCommand.target(action, tenant);
		Commands commands = refreshed(queue);
		boolean wasInForce = QueueCommands.isInForce(commands.ofTenants(), target);
		if (!wasInForce) {
			requireTenants(queue);
		}
		QueueCommands.audited(() -> commands.end(target),
				() -> this.audit.publishTenantCommand(eventType, queue.id(), tenant, null, request));
		CommandResult result = new GroupCommands(this.reports).awaitConfirmation(queue, target, null);
		return wasInForce ? result : new CommandResult(result.carriedOut(),
				"No such command was in force for this tenant; check its name. " + result.detail());
	}

	private static void requireTenants(Queue queue) {
		if (TenantPlan.headersOf(queue).isEmpty()) {
			throw new ProblemException("queue/no-tenants", "No tenants", 409,
					"Queue '" + queue.id() + "' has no dispatch.tenant-header, so its records have no tenant.",
					"Set dispatch.tenant-header in the queue's settings to the header that names the tenant.");
		}
	}

	private static KeyOutcome check(Queue queue, String name) {
		requireTenants(queue);
		if (queue.consumers().hasByteInterceptors()) {
			throw new ProblemException("queue/headers-intercepted", "Headers may be changed", 409, "Queue '"
					+ queue.id()
					+ "' has a ConsumerInterceptor for bytes, so its tenants may differ from those in the topic.",
					"Pause the tenant, or act on single records, with the action skip or dead-letter.");
		}
		if (name.equals(DEAD_LETTER) && !TenantPlan.headersOf(queue)
			.keySet()
			.stream()
			.allMatch((lane) -> RecordActions.hasDeadLetters(queue, lane))) {
			throw QueueCommands.noDeadLetters(queue, "Use action '" + SKIP + "' to drop the records.");
		}
		return KeyActions.outcomeOf(name);
	}

	private static CommandResult plan(Queue queue, String name, String tenant) {
		TenantPlan plan = TenantPlan.now(queue, check(queue, name), tenant);
		TenantPlan.Count count = plan.count(queue, COUNT_TIMEOUT);
		PlanId id = new PlanId(queue.id(), queue.time().brokerNow().plus(PlanId.VALIDITY),
				Map.of("tenant", tenant, "command", plan.text(), "records", Long.toString(count.records()), AT_LEAST,
						Boolean.toString(!count.isComplete()), "topics",
						plan.topicIds()
							.entrySet()
							.stream()
							.map((topic) -> topic.getKey() + ":" + topic.getValue())
							.collect(Collectors.joining(" "))),
				new PlanEnds(Map.of(), Map.of()));
		return new CommandResult(false,
				FailingKeyActions.ONLY_A_PLAN + (count.isComplete() ? ""
						: " The count has stopped after some seconds, so it may cover far more records."),
				FailingKeyActions.describe(id));
	}

	/**
	 * A plan that is in force already is not stored again, so a script can poll with it.
	 */
	private WebEndpointResponse<CommandResult> start(Queue queue, String name, @Nullable String typed, String planId,
			QueueCommands.Request request) {
		KeyOutcome outcome = check(queue, name);
		PlanId id = PlanId.parse(planId);
		TenantPlan plan = (id != null) ? TenantPlan.parse(id.parameters().getOrDefault("tenant", ""),
				id.parameters().getOrDefault("command", "")) : null;
		if (id == null || plan == null || !id.queue().equals(queue.id()) || plan.outcome() != outcome) {
			throw unknownPlan("'planId' is no plan for this action and queue, or is incomplete.");
		}
		if (typed != null && !TenantCommand.nameOf(typed).equals(plan.tenant())) {
			throw new InvalidParameterException("tenant", typed, List.of("omit it with planId: the plan defines it"));
		}
		TenantEndings endings = refreshed(queue).keyCommands().tenants();
		Command earlier = endings.on(plan.tenant());
		Command stored = (earlier != null && TenantPlan.required(earlier).equals(plan)) ? earlier
				: store(queue, id, plan, request);
		BooleanSupplier isInForce = () -> Stream.ofNullable(endings.on(plan.tenant()))
			.anyMatch((current) -> current.id().equals(stored.id()));
		Group group = this.reports.await(queue,
				(current) -> TenantAction.isDone(queue, stored, current) || !isInForce.getAsBoolean());
		boolean isDone = endings.isDone(stored);
		EndedCount reported = EndedCount.of(List.of(stored), group);
		EndedCount ended = (isDone && !TenantAction.isDone(queue, stored, group)) ? reported.orMore() : reported;
		String detail = isDone ? "All records of the plan have ended." : isInForce.getAsBoolean()
				? "It is stored, and stays in force until all records of the plan have ended. Send the same request to see whether they have."
				: "It was cancelled or replaced before it had finished.";
		return new WebEndpointResponse<>(new CommandResult(isDone, detail, FailingKeyActions.describe(id))
			.withCount(TenantAction.idOf(stored), ended), isDone ? 200 : 202);
	}

	/** A later plan replaces an earlier one, because it includes its records. */
	private Command store(Queue queue, PlanId id, TenantPlan plan, QueueCommands.Request request) {
		Instant now = queue.time().brokerNow();
		if (id.expires().isBefore(now)) {
			throw unknownPlan("The plan has expired, and is not in force.");
		}
		if (!KeyActions.hasSameTopics(queue, id)) {
			throw unknownPlan(KeyActions.RECREATED);
		}
		Commands commands = QueueControl.of(queue).commands();
		TenantEndings endings = commands.keyCommands().tenants();
		Command earlier = endings.on(plan.tenant());
		if (earlier == null && endings.running() >= MAX_ENDINGS) {
			throw isRunning(MAX_ENDINGS + " actions on tenants are running");
		}
		if (earlier != null && !endings.isDone(earlier)) {
			TenantPlan other = TenantPlan.required(earlier);
			if (other.outcome() != plan.outcome() || other.planMillis() > plan.planMillis()) {
				throw isRunning(
						"The records of this tenant are being " + other.outcome().pastTense() + ", by " + earlier.by());
			}
		}
		Command stored = plan.command(now, request.by(), request.requiredReason());
		QueueCommands.audited(() -> commands.give(stored),
				() -> this.audit.publishTenantAction("QUEUE_TENANT_" + Action.of(plan.outcome()).past(), queue.id(),
						plan.tenant(), FailingKeyActions.describe(id),
						Boolean.parseBoolean(id.parameters().get(AT_LEAST)), request));
		return stored;
	}

	private CommandResult cancel(Queue queue, String tenant, QueueCommands.Request request) {
		TenantEndings endings = refreshed(queue).keyCommands().tenants();
		Command stored = endings.on(tenant);
		if (stored == null) {
			throw new InvalidParameterException("tenant", tenant,
					List.of("a tenant whose records are being skipped or dead-lettered"));
		}
		request.requiredReason();
		QueueCommands.audited(() -> endings.end(tenant),
				() -> this.audit.publishTenantCommand("QUEUE_TENANT_CANCELLED", queue.id(), tenant, null, request));
		return KeyActions.awaitEnd(this.reports, queue, stored.target(), TenantAction.idOf(stored), List.of(stored));
	}

	private static Commands refreshed(Queue queue) {
		Commands commands = QueueControl.of(queue).commands();
		commands.refresh();
		return commands;
	}

	private static ProblemException isRunning(String what) {
		return new ProblemException("queue/tenant-action-running", "Another action is running", 409,
				what + "; nothing was done.", "Wait until that ends, or stop it with the action " + CANCEL + ".");
	}

	private static ProblemException unknownPlan(String detail) {
		return new ProblemException("queue/unknown-plan", "No such plan", 404, detail,
				"Send the action with a tenant and without planId, to get a new plan. It is valid for 10 minutes.");
	}

}
