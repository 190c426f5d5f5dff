package io.queuestarter.internal.actuate.command;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList.KeyAction;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.FailingKeysCommand;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Handles the actions that skip or dead-letter all failing keys of a queue. For a plan,
 * each instance remembers its failing keys, and reports their number. The second request
 * stores a {@link FailingKeysCommand}.
 */
record FailingKeyActions(QueueAudit audit, Reports reports) {

	static final String SKIP = "skip-failing-keys";

	static final String DEAD_LETTER = "dead-letter-failing-keys";

	static final String ONLY_A_PLAN = "This is only a plan. To execute it, send the action again with planId and reason.";

	WebEndpointResponse<?> execute(Queue queue, KeyOutcome outcome, @Nullable String planId,
			QueueCommands.Request request, Function<CommandResult, Object> answer) {
		request.requireWholeQueue();
		if (outcome == KeyOutcome.DEAD_LETTER && !queue.topics().writesDeadLetters()) {
			return QueueCommands.noDeadLetters(queue, "Use action '" + SKIP + "' to drop the records.").response();
		}
		Commands commands = QueueControl.of(queue).commands();
		commands.refresh();
		KeyAction other = stored(queue, this.reports.of(queue));
		if (other != null && other.running() && other.skips() != (outcome == KeyOutcome.SKIP)) {
			return isRunning(other.by(), "Send " + (other.skips() ? SKIP : DEAD_LETTER)
					+ " to add further keys to it, wait until it ends, or stop it with the action cancel-key.");
		}
		return StringUtils.hasText(planId) ? start(queue, outcome, planId, request, answer)
				: plan(queue, outcome, request.by(), answer);
	}

	private static WebEndpointResponse<?> isRunning(String by, String remedy) {
		return Problem
			.of("queue/key-action-running", "Another action is running", 409,
					"An action on all failing keys is running, by " + by + "; nothing was done.", remedy)
			.response();
	}

	/** All instances must answer, because a late one would add keys that nobody saw. */
	private WebEndpointResponse<?> plan(Queue queue, KeyOutcome outcome, String by,
			Function<CommandResult, Object> answer) {
		Instant now = queue.time().brokerNow();
		Command request = new Command(Command.Action.of(outcome), FailingKeysCommand.PLAN, now,
				now.plus(GroupCommands.SHORT_VALIDITY), by, "");
		Group group = new GroupCommands(this.reports).askAll(queue, request);
		QueueControl.of(queue).commands().end(request.target());
		if (!group.isComplete() || !GroupCommands.haveAnswered(group, request)) {
			return Problem
				.of("queue/plan-incomplete", "Not all instances have answered", 503,
						"The failing keys of some partitions are unknown. " + GroupCommands.explainMissingAnswer(group),
						"Try again when the group is stable, and all its instances have this version.")
				.response();
		}
		int keys = group.results(request).stream().mapToInt(Integer::intValue).sum();
		long records = group.fresh().stream().mapToLong((report) -> report.status().keys().behindFailing()).sum();
		PlanId id = new PlanId(
				queue.id(), now.plus(PlanId.VALIDITY), Map.of("failing-keys", outcome.id(), "keys",
						Integer.toString(keys), "records", Long.toString((keys > 0) ? Math.max(keys, records) : 0)),
				new PlanEnds(Map.of(), Map.of()));
		return new WebEndpointResponse<>(answer.apply(new CommandResult(false, ONLY_A_PLAN, describe(id))));
	}

	private static KeyPlan describe(PlanId id) {
		return new KeyPlan(null, null, null, null, null, null,
				ValueParser.tryParse(id.parameters().getOrDefault("keys", ""), Integer.class).orElse(0),
				ValueParser.tryParse(id.parameters().getOrDefault("records", ""), Long.class).orElse(0L), true,
				id.text(), id.expires());
	}

	private WebEndpointResponse<?> start(Queue queue, KeyOutcome outcome, String planId, QueueCommands.Request request,
			Function<CommandResult, Object> answer) {
		Instant now = queue.time().brokerNow();
		PlanId id = PlanId.parse(planId);
		if (id == null || !id.queue().equals(queue.id()) || id.expires().isBefore(now)
				|| !outcome.id().equals(id.parameters().get("failing-keys"))) {
			return KeyActions
				.unknownPlan("'planId' is no plan for this action and queue, is incomplete or has expired.");
		}
		KeyPlan plan = describe(id);
		long planMillis = id.expires().minus(PlanId.VALIDITY).toEpochMilli();
		Command stored = new FailingKeysCommand(outcome, planMillis, plan.keys(), Map.of()).command(now, request.by(),
				request.requiredReason());
		Commands commands = QueueControl.of(queue).commands();
		Command last = commands.keyCommands().onFailingKeys();
		FailingKeysCommand executed = (last != null) ? FailingKeysCommand.of(last) : null;
		if (plan.keys() <= 0 || (executed != null && executed.planMillis() == planMillis)) {
			return KeyActions.unknownPlan("The plan has no keys, or was executed already.");
		}
		if (last != null && last.since().toEpochMilli() > planMillis
				&& KeyAction.ofFailingKeys(last, this.reports.of(queue), now).running()) {
			return isRunning(last.by(), "It began after this plan. Make a new plan, which includes its keys.");
		}
		QueueCommands.audited(() -> commands.give(stored),
				() -> this.audit.publishKeyAction("QUEUE_KEY_" + stored.action().past(), queue.id(), plan, stored));
		Group group = this.reports.await(queue, (current) -> {
			KeyAction action = stored(queue, current);
			return action == null || !action.running();
		});
		KeyAction action = stored(queue, group);
		if (action == null) {
			return new WebEndpointResponse<>(
					answer.apply(new CommandResult(false, "It was cancelled before it had finished.", plan)), 202);
		}
		boolean isDone = action.done();
		String detail = isDone ? "All keys of the plan are finished." : progressOf(action) + " queues/" + queue.id()
				+ "/keys shows under 'actions' whether the others follow. " + Objects.toString(action.advice(), "");
		return new WebEndpointResponse<>(answer.apply(new CommandResult(isDone, detail.strip(), plan)),
				isDone ? 200 : 202);
	}

	/** Also removes an action that was only partly carried out from the list. */
	CommandResult cancel(Queue queue, QueueCommands.Request request) {
		Commands commands = QueueControl.of(queue).commands();
		commands.refresh();
		KeyAction action = stored(queue, this.reports.of(queue));
		if (action == null) {
			throw new InvalidParameterException("target", KeyAction.FAILING_KEYS,
					List.of("an action on keys that is in force; there is none for all failing keys"));
		}
		String reason = request.requiredReason();
		QueueCommands.audited(() -> commands.end(FailingKeysCommand.TARGET), () -> this.audit
			.publishCommand("QUEUE_KEY_CANCELLED", queue.id(), action.target(), request.by(), reason, null));
		CommandResult result = KeyActions.awaitEnd(this.reports, queue, FailingKeysCommand.TARGET);
		return new CommandResult(result.carriedOut(), progressOf(action) + " " + result.detail());
	}

	private static String progressOf(KeyAction action) {
		return "Finished keys so far: " + action.finishedKeys() + " of " + action.keys() + ".";
	}

	private static @Nullable KeyAction stored(Queue queue, Group group) {
		Command stored = QueueControl.of(queue).commands().keyCommands().onFailingKeys();
		return (stored != null) ? KeyAction.ofFailingKeys(stored, group, queue.time().brokerNow()) : null;
	}

}
