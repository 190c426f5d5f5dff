package io.queuestarter.actuate;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.InvalidParameterException;
import io.queuestarter.internal.control.browse.ReadAccess;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.control.commands.KeyCommands;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Group;
import io.queuestarter.internal.view.report.KeyStatus;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.KeyScan;

/**
 * Handles the actions of the endpoint {@code queues} that skip or dead-letter all records
 * of a key. The first request names the key's first unfinished record, and gets a plan.
 * The second has the id of that plan, and stores a {@link KeyCommand}.
 *
 * @param audit publishes the audit events
 * @param reports the reports of all instances
 * @param browser reads the source topic
 */
record KeyActions(QueueAudit audit, Reports reports, DeadLetterBrowser browser) {

	private static final String SKIP = "skip-key";

	private static final String DEAD_LETTER = "dead-letter-key";

	private static final String CANCEL = "cancel-key";

	static final List<String> NAMES = List.of(SKIP, DEAD_LETTER, CANCEL);

	/** Those that an operator can start at a record, if it is the first of its key. */
	static Stream<String> offeredAt(Queue queue, String partition, boolean hasDeadLetters) {
		TopicPartition source = Command.partitionOf(partition);
		return (isByKey(queue) && source != null && queue.topics().consumes(source.topic()))
				? Stream.of(DEAD_LETTER, SKIP).filter((name) -> hasDeadLetters || name.equals(SKIP)) : Stream.empty();
	}

	private static boolean isByKey(Queue queue) {
		return queue.settings().properties().ordering() == Ordering.KEY;
	}

	/**
	 * Plans, executes or cancels an action.
	 * @param answer makes the body of the response
	 */
	WebEndpointResponse<?> execute(Queue queue, String name, @Nullable String planId, QueueCommands.Request request,
			ContentView contents, Function<CommandResult, Object> answer) {
		if (StringUtils.hasText(request.duration())) {
			throw new InvalidParameterException("duration", request.duration(), List.of("omit it for action " + name));
		}
		if (name.equals(CANCEL)) {
			return new WebEndpointResponse<>(answer.apply(cancel(queue, request)));
		}
		if (!isByKey(queue)) {
			return Problem
				.of("queue/not-ordered-by-key", "No order by key", 409,
						"Queue '" + queue.id() + "' does not have ordering: key.",
						"Act on single records, with the action skip or dead-letter.")
				.response();
		}
		return StringUtils.hasText(planId) ? start(queue, name, planId, request, contents, answer)
				: plan(queue, name, request.targetOrEmpty(), contents, answer);
	}

	private WebEndpointResponse<?> plan(Queue queue, String name, String target, ContentView contents,
			Function<CommandResult, Object> answer) {
		TopicPartition partition = Command.partitionOf(target);
		if (partition == null || !target.matches(".+@\\d{1,18}") || !queue.topics().consumes(partition.topic())
				|| !queue.cluster().topics().state(partition.topic()).partitions().contains(partition)) {
			throw new InvalidParameterException("target", target,
					List.of("the first unfinished record of a key in a source topic, such as trips-0@1042"));
		}
		long offset = Long.parseLong(target.substring(target.lastIndexOf('@') + 1));
		Group group = this.reports.of(queue);
		Duration timeout = this.browser.settings().timeout();
		ConsumerRecord<byte[], byte[]> first = this.browser.lend(ReadAccess.of(queue),
				(scanner) -> scanner.record(partition, offset, timeout));
		if (first == null || first.key() == null) {
			return Problem
				.of("queue/no-such-key", "No such key", 404,
						(first != null) ? "Record " + target + " has no key."
								: "The topic has no record " + target + ".",
						"If it is unfinished, use the action skip or dead-letter for that record alone.")
				.response();
		}
		KeyStatus reported = group.keys()
			.stream()
			.map(Group.OwnedKey::status)
			.filter((key) -> key.position().equals(target))
			.findAny()
			.orElse(null);
		Problem problem = check(queue, name, first,
				(reported != null) ? null : group.partitions().get(partition.toString()));
		if (problem != null) {
			return problem.response();
		}
		KeyScan scan = this.browser.lend(ReadAccess.of(queue),
				(scanner) -> KeyScan.run(queue, first, reported, scanner, timeout));
		PlanId id = new PlanId(queue.id(), queue.time().brokerNow().plus(PlanId.VALIDITY),
				Map.of("command", scan.command(name.equals(SKIP)).text(), "records", Long.toString(scan.records()),
						"estimated", Boolean.toString(scan.isEstimate())),
				new PlanEnds(Map.of(), Map.of()));
		return new WebEndpointResponse<>(answer.apply(new CommandResult(false,
				"This is only a plan. To execute it, send the action again with planId and reason.",
				describe(queue, id, scan.command(name.equals(SKIP)), first, contents))));
	}

	/**
	 * Returns why the action cannot begin at a record, or null.
	 * @param owner the report that may show the record to be no first one, or
	 * {@code null}
	 */
	private static @Nullable Problem check(Queue queue, String name, ConsumerRecord<byte[], byte[]> first,
			Group.@Nullable Owned owner) {
		RecordContext context = queue.settings().lanes().rules().of(first.headers());
		String position = first.topic() + "-" + first.partition() + "@" + first.offset();
		if (!context.isServed()) {
			return Problem.of("queue/no-such-key", "No such key", 404,
					"Record " + position + " is of a lane that this queue does not serve.", null);
		}
		if (name.equals(DEAD_LETTER) && !RecordActions.hasDeadLetters(queue, context.lane())) {
			return QueueCommands.noDeadLetters(queue, "Use action 'skip-key' to drop the records.");
		}
		boolean isFollower = owner != null && owner.report().isFresh()
				&& owner.status()
					.spans()
					.stream()
					.anyMatch((span) -> span.first() <= first.offset() && first.offset() <= span.last()
							&& span.waitsFor() == WaitReason.KEY);
		return isFollower ? Problem.of("queue/not-first-of-key", "Not the first record of its key", 409,
				"Record " + position + " waits for an earlier record of its key.",
				"Name the key's first unfinished record. queues/" + queue.id() + "/keys lists it.") : null;
	}

	private static KeyPlan describe(Queue queue, PlanId id, KeyCommand command, ConsumerRecord<byte[], byte[]> sample,
			ContentView contents) {
		Excerpt key = ShownRecord.keyOf(sample, contents.untruncated());
		return new KeyPlan(command.partition().toString(), key.text(), key.encoding(),
				queue.settings().lanes().rules().of(sample.headers()).lane(), command.firstOffset(),
				command.lastOffset(),
				ValueParser.tryParse(id.parameters().getOrDefault("records", ""), Long.class).orElse(0L),
				Boolean.parseBoolean(id.parameters().get("estimated")), id.text(), id.expires());
	}

	private WebEndpointResponse<?> start(Queue queue, String name, String planId, QueueCommands.Request request,
			ContentView contents, Function<CommandResult, Object> answer) {
		if (!request.targetOrEmpty().isEmpty()) {
			throw new InvalidParameterException("target", request.targetOrEmpty(),
					List.of("omit it with planId: the plan defines it"));
		}
		Instant now = queue.time().brokerNow();
		PlanId id = PlanId.parse(planId);
		KeyCommand command = (id != null) ? KeyCommand.parse(id.parameters().getOrDefault("command", "")) : null;
		if (id == null || command == null || !id.queue().equals(queue.id()) || id.expires().isBefore(now)
				|| command.skips() != name.equals(SKIP) || !queue.topics().consumes(command.partition().topic())) {
			return unknownPlan("'planId' is no plan for this action and queue, is incomplete or has expired.");
		}
		Command stored = command.command(now, request.by(), request.requiredReason());
		ConsumerRecord<byte[], byte[]> sample = this.browser.lend(ReadAccess.of(queue),
				(scanner) -> command.readSample(scanner, this.browser.settings().timeout()));
		if (sample == null) {
			return unknownPlan("The last record of the plan is no longer in the topic.");
		}
		KeyPlan plan = describe(queue, id, command, sample, contents);
		QueueCommands.audited(() -> QueueControl.of(queue).commands().give(stored),
				() -> this.audit.publishKeyAction(command.skips() ? "QUEUE_KEY_SKIPPED" : "QUEUE_KEY_DEAD_LETTERED",
						queue.id(), plan, stored));
		Group group = this.reports.await(queue,
				(current) -> GroupCommands.results(current, stored)
					.stream()
					.anyMatch((result) -> result != KeyCommands.BEGUN));
		List<Integer> results = GroupCommands.results(group, stored);
		boolean isDone = results.contains(KeyCommands.DONE);
		String detail = isDone ? "The owner of the partition has carried it out." : results.contains(KeyCommands.BEGUN)
				? "The owner of the partition has begun, and continues."
				: results.isEmpty()
						? "It is stored for a day, for the owner of the partition. If that has an earlier version, it ignores the command. "
								+ GroupCommands.explainMissingAnswer(group)
						: "Nothing is done, because the last record of the plan is no longer in the topic.";
		return new WebEndpointResponse<>(answer.apply(new CommandResult(isDone, detail, plan)), isDone ? 200 : 202);
	}

	private static WebEndpointResponse<?> unknownPlan(String detail) {
		return Problem
			.of("queue/unknown-plan", "No such plan", 404, detail,
					"Send the action with a target and without planId, to get a new plan. It is valid for 10 minutes.")
			.response();
	}

	private CommandResult cancel(Queue queue, QueueCommands.Request request) {
		Commands commands = QueueControl.of(queue).commands();
		commands.refresh();
		List<KeyCommand> inForce = commands.keyCommands()
			.inForce()
			.stream()
			.flatMap((stored) -> Stream.ofNullable(KeyCommand.of(stored)))
			.toList();
		KeyCommand command = inForce.stream()
			.filter((each) -> each.range().equals(request.targetOrEmpty()))
			.findAny()
			.orElseThrow(() -> new InvalidParameterException("target", request.targetOrEmpty(),
					inForce.isEmpty() ? List.of("an action on a key that is in force; there is none")
							: inForce.stream().map(KeyCommand::range).toList()));
		String reason = request.requiredReason();
		QueueCommands.audited(() -> commands.end(command.target()), () -> this.audit
			.publishCommand("QUEUE_KEY_CANCELLED", queue.id(), command.range(), request.by(), reason, null));
		Group group = this.reports.await(queue, (current) -> hasEnded(current, command));
		return (hasEnded(group, command) && group.isComplete())
				? new CommandResult(true, "The key's remaining records run.")
				: new CommandResult(false, "It is stored, and instances follow within seconds. "
						+ GroupCommands.explainMissingAnswer(group));
	}

	private static boolean hasEnded(Group group, KeyCommand command) {
		return group.fresh()
			.stream()
			.flatMap((report) -> report.status().commands().results().keySet().stream())
			.noneMatch((id) -> Command.targetOf(id).equals(command.target()));
	}

}
