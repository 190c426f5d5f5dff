package io.queuestarter.internal.actuate.command;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList.KeyAction;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.FailingKeysCommand;
import io.queuestarter.internal.control.commands.FailingKeysPlan;
import io.queuestarter.internal.control.commands.KeyCommands;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.EndedCount;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Handles the actions that skip or dead-letter all failing keys of a queue. For a plan,
 * each instance reports its failing records, and the id of the plan holds their offsets.
 * The second request stores them, as {@link FailingKeysCommand commands}.
 */
record FailingKeyActions(QueueAudit audit, Reports reports) {

	static final String SKIP = "skip-failing-keys";

	static final String DEAD_LETTER = "dead-letter-failing-keys";

	static final String ONLY_A_PLAN = "This is only a plan. To execute it, send the action again with planId and reason.";

	WebEndpointResponse<CommandResult> execute(Queue queue, KeyOutcome outcome, @Nullable String planId,
			QueueCommands.Request request) {
		request.requireWholeQueue();
		if (outcome == KeyOutcome.DEAD_LETTER && !queue.topics().writesDeadLetters()) {
			throw QueueCommands.noDeadLetters(queue, "Use action '" + SKIP + "' to drop the records.");
		}
		Commands commands = QueueControl.of(queue).commands();
		commands.refresh();
		KeyAction other = stored(queue, this.reports.of(queue));
		if (other != null && other.running() && other.skips() != (outcome == KeyOutcome.SKIP)) {
			throw isRunning(other.by(), "Send " + (other.skips() ? SKIP : DEAD_LETTER)
					+ " to add further keys to it, wait until it ends, or stop it with the action cancel-key.");
		}
		return StringUtils.hasText(planId) ? start(queue, outcome, planId, request)
				: plan(queue, outcome, request.by(), other);
	}

	private static ProblemException isRunning(String by, String remedy) {
		return new ProblemException("queue/key-action-running", "Another action is running", 409,
				"An action on all failing keys is running, by " + by + "; nothing was done.", remedy);
	}

	private static ProblemException unknownPlan(String detail) {
		return new ProblemException("queue/unknown-plan", "No such plan", 404, detail,
				"Send the action without planId, to get a new plan. It is valid for 10 minutes.");
	}

	/** All instances must answer, because a late one would add keys that nobody saw. */
	private WebEndpointResponse<CommandResult> plan(Queue queue, KeyOutcome outcome, String by,
			@Nullable KeyAction other) {
		Instant now = queue.time().brokerNow();
		String valid = Objects.toString(keyCommands(queue).validPlans(), Long.toString(now.toEpochMilli()));
		Command request = new Command(Command.Action.of(outcome), FailingKeysPlan.TARGET, now,
				now.plus(PlanId.VALIDITY), by, "", valid);
		Group group = new GroupCommands(this.reports).askAll(queue, request);
		if (!group.isComplete() || !GroupCommands.haveAnswered(group, request)) {
			throw new ProblemException("queue/plan-incomplete", "Not all instances have answered", 503,
					"The failing keys of some partitions are unknown. " + GroupCommands.explainMissingAnswer(group),
					"Try again when the group is stable, and all its instances have this version.");
		}
		List<String> answers = group.resultIds().toList();
		List<FailingKeysCommand> parts = FailingKeysPlan.parts(queue, request, answers);
		int keys = parts.stream().mapToInt(FailingKeysCommand::keys).sum()
				+ ((other != null && other.running()) ? other.keys() - other.finishedKeys() : 0);
		long records = group.fresh().stream().mapToLong((report) -> report.status().keys().behindFailing()).sum();
		PlanId id = new PlanId(queue.id(), now.plus(PlanId.VALIDITY),
				Map.of("failing-keys", outcome.id(), "keys", Integer.toString(keys), "records",
						Long.toString((keys > 0) ? Math.max(keys, records) : 0), "valid", valid, "topics",
						FailingKeysPlan.topics(request, answers), "parts",
						parts.stream().map(FailingKeysCommand::text).collect(Collectors.joining(" "))),
				new PlanEnds(Map.of(), Map.of()));
		return new WebEndpointResponse<>(new CommandResult(false, ONLY_A_PLAN, describe(id)));
	}

	static KeyPlan describe(PlanId id) {
		return new KeyPlan(null, null, null, null, null, null,
				ValueParser.tryParse(id.parameters().getOrDefault("keys", ""), Integer.class).orElse(0),
				ValueParser.tryParse(id.parameters().getOrDefault("records", ""), Long.class).orElse(0L), true,
				id.text(), id.expires());
	}

	private WebEndpointResponse<CommandResult> start(Queue queue, KeyOutcome outcome, String planId,
			QueueCommands.Request request) {
		Instant now = queue.time().brokerNow();
		PlanId id = PlanId.parse(planId);
		if (id == null || !id.queue().equals(queue.id()) || id.expires().isBefore(now)
				|| !outcome.id().equals(id.parameters().get("failing-keys"))) {
			throw unknownPlan("'planId' is no plan for this action and queue, is incomplete or has expired.");
		}
		if (!id.parameters().getOrDefault("valid", "").equals(keyCommands(queue).validPlans())) {
			throw unknownPlan("The offsets were reset after this plan.");
		}
		if (!KeyActions.hasSameTopics(queue, id)) {
			throw unknownPlan(KeyActions.RECREATED);
		}
		long planMillis = id.expires().minus(PlanId.VALIDITY).toEpochMilli();
		String reason = request.requiredReason();
		Map<TopicPartition, OffsetAndMetadata> commits = queue.cluster().groups().commits(queue.group());
		List<Command> parts = Stream.of(id.parameters().getOrDefault("parts", "").split(" ", -1))
			.flatMap((text) -> Stream.ofNullable(FailingKeysCommand.parse(outcome, text)))
			.filter((part) -> queue.topics().consumes(part.partition().topic()))
			.map((part) -> part.withoutRecovered(queue, commits.get(part.partition()))
				.command(now, request.by(), reason))
			.toList();
		List<Command> earlier = keyCommands(queue).onFailingKeys();
		if (parts.isEmpty()
				|| earlier.stream().anyMatch((part) -> FailingKeysCommand.required(part).planMillis() == planMillis)) {
			throw unknownPlan("The plan has no new keys, or was executed already.");
		}
		// The parts that still run continue, and the others are replaced.
		Group before = this.reports.of(queue);
		List<String> ended = new ArrayList<>();
		for (Command part : earlier) {
			if (!Objects.requireNonNull(KeyAction.ofFailingKeys(List.of(part), before)).running()) {
				ended.add(part.target());
			}
			else if (part.since().toEpochMilli() > planMillis) {
				throw isRunning(part.by(), "It began after this plan. Make a new plan, which includes its keys.");
			}
		}
		KeyPlan plan = describe(id);
		Command first = parts.get(0);
		QueueCommands.audited(() -> QueueControl.of(queue).commands().replace(ended, parts),
				() -> this.audit.publishKeyAction("QUEUE_KEY_" + first.action().past(), queue.id(), plan, first));
		Group group = this.reports.await(queue, (current) -> {
			KeyAction action = stored(queue, current);
			return action == null || !action.running();
		});
		KeyAction action = stored(queue, group);
		if (action == null) {
			return new WebEndpointResponse<>(new CommandResult(false, "It was cancelled before it had finished.", plan)
				.withCount(KeyAction.idOf(first), EndedCount.of(parts, group)), 202);
		}
		boolean isDone = action.done();
		String detail = isDone ? "All keys of the plan are finished." : progressOf(action) + " queues/" + queue.id()
				+ "/keys shows under 'actions' whether the others follow. " + Objects.toString(action.advice(), "");
		return new WebEndpointResponse<>(
				new CommandResult(isDone, detail.strip(), plan, action.id(), action.ended(), action.atLeast()),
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
		List<Command> parts = commands.keyCommands().onFailingKeys();
		List<String> targets = parts.stream().map(Command::target).toList();
		QueueCommands.audited(() -> commands.replace(targets, List.of()), () -> this.audit
			.publishCommand("QUEUE_KEY_CANCELLED", queue.id(), action.target(), request.by(), reason, null));
		CommandResult result = KeyActions.awaitEnd(this.reports, queue, FailingKeysCommand.TARGET, action.id(), parts);
		return new CommandResult(result.carriedOut(), progressOf(action) + " " + result.detail(), null,
				result.actionId(), result.ended(), result.atLeast());
	}

	private static String progressOf(KeyAction action) {
		return "Finished keys so far: " + action.finishedKeys() + " of " + action.keys() + ".";
	}

	private static @Nullable KeyAction stored(Queue queue, Group group) {
		return KeyAction.ofFailingKeys(keyCommands(queue).onFailingKeys(), group);
	}

	private static KeyCommands keyCommands(Queue queue) {
		return QueueControl.of(queue).commands().keyCommands();
	}

}
