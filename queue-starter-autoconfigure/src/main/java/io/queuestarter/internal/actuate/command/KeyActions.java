package io.queuestarter.internal.actuate.command;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList.KeyAction;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.answer.RecordActions;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.ShownRecord;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.control.commands.KeyCommands;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.KeyPlace;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.EndedCount;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.verdict.Group;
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
public record KeyActions(QueueAudit audit, Reports reports, DeadLetterBrowser browser) {

	static final String RECREATED = "A topic of this plan was deleted, so its offsets may name other records.";

	private static final String SKIP = RecordActions.SKIP_KEY;

	private static final String DEAD_LETTER = RecordActions.DEAD_LETTER_KEY;

	private static final String CANCEL = "cancel-key";

	/** The values of the parameter {@code action} that concern a key. */
	public static final List<String> NAMES = List.of(SKIP, DEAD_LETTER, FailingKeyActions.SKIP,
			FailingKeyActions.DEAD_LETTER, CANCEL);

	/** More could fill the store, and each makes a new instance read a record. */
	private static final int MAX_IN_FORCE = 200;

	/** Plans, executes or cancels an action. */
	public WebEndpointResponse<CommandResult> execute(Queue queue, String name, @Nullable String planId,
			QueueCommands.Request request, ContentView contents) {
		if (StringUtils.hasText(request.duration())) {
			throw new InvalidParameterException("duration", request.duration(), List.of("omit it for action " + name));
		}
		FailingKeyActions onAll = new FailingKeyActions(this.audit, this.reports);
		if (name.equals(CANCEL)) {
			return new WebEndpointResponse<>(request.targetOrEmpty().equals(KeyAction.FAILING_KEYS)
					? onAll.cancel(queue, request) : cancel(queue, request));
		}
		if (!RecordActions.isByKey(queue)) {
			throw new ProblemException("queue/not-ordered-by-key", "No order by key", 409,
					"Queue '" + queue.id() + "' does not have ordering: key.",
					"Act on single records, with the action skip or dead-letter.");
		}
		if (queue.consumers().hasByteInterceptors()) {
			throw new ProblemException("queue/keys-intercepted", "Keys may be changed", 409,
					"Queue '" + queue.id()
							+ "' has a ConsumerInterceptor for bytes, so its keys may differ from those in the topic.",
					"Act on single records, with the action skip or dead-letter.");
		}
		if (name.equals(FailingKeyActions.SKIP) || name.equals(FailingKeyActions.DEAD_LETTER)) {
			return onAll.execute(queue, outcomeOf(name), planId, request);
		}
		return StringUtils.hasText(planId) ? start(queue, name, planId, request, contents)
				: plan(queue, name, request.targetOrEmpty(), contents);
	}

	static KeyOutcome outcomeOf(String name) {
		return name.startsWith(KeyOutcome.SKIP.id()) ? KeyOutcome.SKIP : KeyOutcome.DEAD_LETTER;
	}

	private WebEndpointResponse<CommandResult> plan(Queue queue, String name, String target, ContentView contents) {
		TopicPartition partition = Command.partitionOf(target);
		if (partition == null || !target.matches(".+@\\d{1,18}") || !queue.topics().consumes(partition.topic())
				|| !queue.cluster().topics().state(partition.topic()).partitions().contains(partition)) {
			throw new InvalidParameterException("target", target,
					List.of("the first unfinished record of a key in a source topic, such as trips-0@1042"));
		}
		String topic = nameWithId(queue, partition.topic());
		long offset = Long.parseLong(target.substring(target.lastIndexOf('@') + 1));
		Duration timeout = this.browser.settings().timeout();
		ConsumerRecord<byte[], byte[]> named = read(queue, partition, offset);
		KeyQuestion question = (named != null) ? KeyQuestion.Named.of(Keys.saltOf(queue), named)
				: new KeyQuestion.At(new KeyPlace(partition, offset));
		Group group = reportsOn(queue, partition + "@" + offset, question);
		List<KeyStatus> listed = group.keys((keys) -> keys.covers(question) ? keys.answer(question) : keys.listed())
			.stream()
			.map(Group.OwnedKey::status)
			.filter((key) -> key.source().equals(partition.toString()))
			.toList();
		KeyStatus atTarget = listed.stream().filter((key) -> key.firstOffset() == offset).findAny().orElse(null);
		// Compaction may have deleted the first record, which the owner still has.
		ConsumerRecord<byte[], byte[]> first = (named == null && atTarget != null)
				? read(queue, partition, atTarget.lastOffset()) : named;
		if (first == null) {
			throw new ProblemException("queue/no-such-key", "No such key", 404,
					"The topic has no record " + target + ".",
					"If it is unfinished, use the action skip or dead-letter for that record alone.");
		}
		KeyStatus reported = (atTarget != null) ? atTarget : withSameKey(queue, first, listed);
		check(queue, name, first);
		checkStart(queue, target, offset, reported, group.partitions().get(partition.toString()));
		KeyScan scan = this.browser.lend(ReadAccess.of(queue), (scanner) -> KeyScan.run(queue, first,
				(reported != null) ? reported.firstOffset() : offset, reported, scanner, timeout));
		PlanId id = new PlanId(queue.id(), queue.time().brokerNow().plus(PlanId.VALIDITY),
				Map.of("command", scan.command(outcomeOf(name)).text(), "records", Long.toString(scan.records()),
						"estimated", Boolean.toString(scan.isEstimate()), "topics", topic),
				new PlanEnds(Map.of(), Map.of()));
		return new WebEndpointResponse<>(new CommandResult(false, FailingKeyActions.ONLY_A_PLAN,
				describe(queue, id, scan.command(outcomeOf(name)), first, contents)));
	}

	/** Asks the instances only if none of them lists a key that begins at the target. */
	private Group reportsOn(Queue queue, String target, KeyQuestion question) {
		Group group = this.reports.of(queue);
		boolean isListed = group.keys().stream().anyMatch((key) -> target.equals(key.status().sourcePosition()));
		return isListed ? group : this.reports.withKeys(queue, question);
	}

	/** Whether the topics of a plan still have their ids. Waits for the broker. */
	static boolean hasSameTopics(Queue queue, PlanId id) {
		return Stream.of(StringUtils.tokenizeToStringArray(id.parameters().getOrDefault("topics", ""), " "))
			.allMatch((topic) -> topic.equals(nameWithId(queue, topic.split(":", -1)[0])));
	}

	private static String nameWithId(Queue queue, String topic) {
		return topic + ":" + Origin.shortId(queue.cluster().topics().state(topic).identity());
	}

	private @Nullable ConsumerRecord<byte[], byte[]> read(Queue queue, TopicPartition partition, long offset) {
		return this.browser
			.lend(ReadAccess.of(queue),
					(scanner) -> Optional
						.ofNullable(scanner.record(partition, offset, this.browser.settings().timeout())))
			.orElse(null);
	}

	/** Refuses an action that is impossible for a record's key. */
	private static void check(Queue queue, String name, ConsumerRecord<byte[], byte[]> first) {
		RecordContext context = queue.settings().lanes().rules().of(first.headers());
		String position = first.topic() + "-" + first.partition() + "@" + first.offset();
		if (!context.isServed()) {
			throw new ProblemException("queue/no-such-key", "No such key", 404,
					"Record " + position + " is of a lane that this queue does not serve.", null);
		}
		if (name.equals(DEAD_LETTER) && !RecordActions.hasDeadLetters(queue, context.lane())) {
			throw QueueCommands.noDeadLetters(queue, "Use action 'skip-key' to drop the records.");
		}
	}

	/** The reported key to which a record belongs, or null. */
	private @Nullable KeyStatus withSameKey(Queue queue, ConsumerRecord<byte[], byte[]> record,
			List<KeyStatus> listed) {
		String lane = queue.settings().lanes().rules().of(record.headers()).lane();
		return listed.stream()
			.filter((key) -> key.firstOffset() >= 0 && key.first().lane().equals(lane))
			.filter((key) -> Stream
				.ofNullable(read(queue, new TopicPartition(record.topic(), record.partition()), key.lastOffset()))
				.anyMatch((other) -> Arrays.equals(other.key(), record.key())))
			.findFirst()
			.orElse(null);
	}

	/**
	 * Refuses the target if the reports show that it is not the first unfinished record
	 * of its key. That of a busy key changes all the time, so any of its records will do.
	 * The reports do not list all records, so the owner checks again.
	 */
	private static void checkStart(Queue queue, String target, long offset, @Nullable KeyStatus key,
			Group.@Nullable Owned owner) {
		if (key != null && key.firstOffset() < offset && key.perSecond() == 0) {
			throw notFirst(queue, target);
		}
		if (key != null || owner == null || !owner.report().isFresh()) {
			return;
		}
		PartitionStatus status = owner.status();
		Optional<PartitionStatus.Span> span = status.spans()
			.stream()
			.filter((each) -> each.first() <= offset && offset <= each.last())
			.findAny();
		if (span.isEmpty() && offset < Math.max(status.committed(), status.listedTo())) {
			throw new ProblemException("queue/no-such-record", "No such record", 404,
					"Record " + target + " is finished or has left this partition.",
					"Name the key's first unfinished record. queues/" + queue.id() + "/keys lists it as 'target'.");
		}
		boolean isFollower = span.filter((each) -> each.waitsFor() == WaitReason.KEY).isPresent()
				|| status.records().stream().anyMatch((each) -> each.offset() == offset && each.follower());
		if (isFollower) {
			throw notFirst(queue, target);
		}
	}

	private static ProblemException notFirst(Queue queue, String position) {
		return new ProblemException("queue/not-first-of-key", "Not the first record of its key", 409,
				"Record " + position + " waits for an earlier record of its key; nothing was done.",
				"Name the key's first unfinished record. queues/" + queue.id() + "/keys lists it as 'target'.");
	}

	private static KeyPlan describe(Queue queue, PlanId id, KeyCommand command, ConsumerRecord<byte[], byte[]> sample,
			ContentView contents) {
		Excerpt key = ShownRecord.keyOf(sample, contents.untruncated());
		return new KeyPlan(command.partition().toString(), key.text(), key.encoding(),
				queue.settings().lanes().rules().of(sample.headers()).lane(), command.firstOffset(),
				command.lastOffset(), 1,
				ValueParser.tryParse(id.parameters().getOrDefault("records", ""), Long.class).orElse(0L),
				Boolean.parseBoolean(id.parameters().get("estimated")), id.text(), id.expires());
	}

	private WebEndpointResponse<CommandResult> start(Queue queue, String name, String planId,
			QueueCommands.Request request, ContentView contents) {
		if (!request.targetOrEmpty().isEmpty()) {
			throw new InvalidParameterException("target", request.targetOrEmpty(),
					List.of("omit it with planId: the plan defines it"));
		}
		Instant now = queue.time().brokerNow();
		PlanId id = PlanId.parse(planId);
		KeyCommand command = (id != null) ? KeyCommand.parse(id.parameters().getOrDefault("command", "")) : null;
		if (id == null || command == null || !id.queue().equals(queue.id()) || id.expires().isBefore(now)
				|| command.outcome() != outcomeOf(name) || !queue.topics().consumes(command.partition().topic())) {
			throw unknownPlan("'planId' is no plan for this action and queue, is incomplete or has expired.");
		}
		if (!hasSameTopics(queue, id)) {
			throw unknownPlan(RECREATED);
		}
		Command stored = command.command(now, request.by(), request.requiredReason());
		ConsumerRecord<byte[], byte[]> sample = this.browser
			.lend(ReadAccess.of(queue),
					(scanner) -> Optional.ofNullable(command.readSample(scanner, this.browser.settings().timeout())))
			.orElse(null);
		if (sample == null) {
			throw unknownPlan("The last record of the plan is no longer in the topic.");
		}
		checkConflicts(queue, command, sample);
		KeyPlan plan = describe(queue, id, command, sample, contents);
		Runnable event = () -> this.audit.publishKeyAction("QUEUE_KEY_" + stored.action().past(), queue.id(), plan,
				stored);
		Group asked = QueueCommands.auditedIfUnconfirmed(() -> new GroupCommands(this.reports).askOne(queue, stored),
				event);
		if (asked.results(stored).contains(KeyCommands.NOT_FIRST)) {
			QueueControl.of(queue).commands().end(stored.target());
			throw notFirst(queue, command.partition() + "@" + command.firstOffset());
		}
		event.run();
		Group group = asked.results(stored).isEmpty() ? asked
				: this.reports.await(queue, (current) -> !isInForce(queue, stored)
						|| current.results(stored).stream().anyMatch((result) -> result != KeyCommands.BEGUN));
		List<Integer> results = group.results(stored);
		KeyAction action = KeyAction.of(stored, group);
		boolean isDone = action.done();
		String detail = isDone ? "The owner of the partition has carried it out." : results.contains(KeyCommands.BEGUN)
				? ("The owner of the partition has begun, and continues. " + Objects.toString(action.advice(), ""))
					.strip()
				: (results.isEmpty() && !isInForce(queue, stored)) ? "It was cancelled before it had finished."
						: results.isEmpty()
								? "It is stored for the owner of the partition. "
										+ GroupCommands.explainMissingAnswer(group)
								: "Nothing is done, because the last record of the plan is no longer in the topic.";
		return new WebEndpointResponse<>(
				new CommandResult(isDone, detail, plan, action.id(), action.ended(), action.atLeast()),
				isDone ? 200 : 202);
	}

	private static boolean isInForce(Queue queue, Command stored) {
		return QueueControl.of(queue)
			.commands()
			.keyCommands()
			.inForce()
			.stream()
			.anyMatch((each) -> each.id().equals(stored.id()));
	}

	/**
	 * Refuses the command if another action still works on the same records. A skip must
	 * not drop what somebody else is saving as dead letters.
	 */
	private void checkConflicts(Queue queue, KeyCommand command, ConsumerRecord<byte[], byte[]> sample) {
		QueueControl.of(queue).commands().refresh();
		List<Command> inForce = QueueControl.of(queue).commands().keyCommands().inForce();
		if (inForce.size() >= MAX_IN_FORCE) {
			throw new ProblemException("queue/key-action-running", "Another action is running", 409,
					inForce.size() + " actions on single keys are in force; nothing was done.",
					"Use the action " + FailingKeyActions.DEAD_LETTER + " or " + FailingKeyActions.SKIP
							+ ", or wait until they end.");
		}
		for (Command stored : inForce) {
			KeyCommand other = KeyCommand.required(stored);
			boolean overlaps = other.partition().equals(command.partition())
					&& other.firstOffset() <= command.lastOffset() && command.firstOffset() <= other.lastOffset()
					&& other.outcome() != command.outcome();
			if (overlaps && !this.reports.of(queue).results(stored).contains(KeyCommands.DONE)
					&& Stream.ofNullable(read(queue, other.partition(), other.sampleOffset()))
						.anyMatch((record) -> Arrays.equals(record.key(), sample.key()))) {
				throw new ProblemException("queue/key-action-running", "Another action is running", 409,
						"The records of this key in " + other.range() + " are being " + other.outcome().pastTense()
								+ ", by " + stored.by() + "; nothing was done.",
						"Wait until that ends, or stop it with the action cancel-key.");
			}
		}
	}

	private static ProblemException unknownPlan(String detail) {
		return new ProblemException("queue/unknown-plan", "No such plan", 404, detail,
				"Send the action with a target and without planId, to get a new plan. It is valid for 10 minutes.");
	}

	private CommandResult cancel(Queue queue, QueueCommands.Request request) {
		Commands commands = QueueControl.of(queue).commands();
		commands.refresh();
		List<Command> inForce = commands.keyCommands().inForce();
		Command stored = inForce.stream()
			.filter((each) -> KeyCommand.required(each).range().equals(request.targetOrEmpty()))
			.findAny()
			.orElseThrow(() -> new InvalidParameterException("target", request.targetOrEmpty(),
					inForce.isEmpty() ? List.of("an action on a key that is in force; there is none")
							: inForce.stream().map(KeyCommand::required).map(KeyCommand::range).toList()));
		KeyCommand command = KeyCommand.required(stored);
		String reason = request.requiredReason();
		QueueCommands.audited(() -> commands.end(command.target()), () -> this.audit
			.publishCommand("QUEUE_KEY_CANCELLED", queue.id(), command.range(), request.by(), reason, null));
		return awaitEnd(this.reports, queue, command.target(), KeyAction.idOf(stored), List.of(stored));
	}

	/**
	 * Waits until no instance works on a cancelled action.
	 * @param target the start of the targets of its commands
	 */
	static CommandResult awaitEnd(Reports reports, Queue queue, String target, String id, List<Command> commands) {
		Group group = reports.await(queue, (current) -> hasEnded(current, target));
		EndedCount ended = EndedCount.of(commands, group);
		return (hasEnded(group, target) && group.isComplete())
				? new CommandResult(true, "The remaining records run.").withCount(id, ended)
				: new CommandResult(false, "It is stored, and instances follow within seconds. "
						+ GroupCommands.explainMissingAnswer(group))
					.withCount(id, ended.orMore());
	}

	private static boolean hasEnded(Group group, String target) {
		return group.resultIds().noneMatch((id) -> Command.targetOf(id).startsWith(target));
	}

}
