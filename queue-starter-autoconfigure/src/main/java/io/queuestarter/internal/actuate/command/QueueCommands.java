package io.queuestarter.internal.actuate.command;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Command.Action;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.control.commands.OneTimeCommands;
import io.queuestarter.internal.control.commands.RetryAll;
import io.queuestarter.internal.control.commands.UnconfirmedException;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueLane;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Handles the write requests of the endpoint {@code queues}: pausing and resuming,
 * changing a limit, retrying, skipping or dead-lettering a record, retrying all waiting
 * records, and ending the search for a record that kills the process.
 * <p>
 * A request may reach any instance. So it is checked, and then stored in Kafka as a
 * command that all instances read. The response waits some seconds for their reports to
 * confirm it. Each command is audited.
 *
 * @param audit publishes the audit events
 * @param groupCommands sends commands to the instances of the consumer group, and waits
 * for their confirmations
 */
public record QueueCommands(QueueAudit audit, GroupCommands groupCommands) {

	private static final String RESUME = "resume";

	private static final String MOVED_HINT = " If it has moved to another topic, it may still run; endpoint queuesearch finds it."
			+ " If a job is merging its dead letter, cancel that job at endpoint queuejobs, and then purge or merge the letter.";

	/** The value that resets a limit to its configured value. */
	public static final String CONFIGURED = "configured";

	private static final List<Action> OFFERED = List.of(Action.PAUSE, Action.RETRY, Action.DEAD_LETTER, Action.SKIP,
			Action.END_SEARCH, Action.RETRY_ALL);

	private static final List<String> ACTIONS = Stream
		.of(Stream.of(RESUME), OFFERED.stream().map(Action::id), KeyActions.NAMES.stream(),
				TenantActions.NAMES.stream())
		.flatMap(Function.identity())
		.sorted()
		.toList();

	/** Time in which the instance that has the record must carry out the command. */
	private static final Duration RECORD_COMMAND_VALIDITY = Duration.ofMinutes(1);

	/**
	 * Checks and executes an action other than the change of a limit.
	 * @param name name of the action, such as {@code pause}
	 */
	public WebEndpointResponse<CommandResult> execute(Queue queue, @Nullable String name, Request request) {
		String target = request.targetOrEmpty();
		if (RESUME.equals(name)) {
			if (!isInForce(QueueControl.of(queue).commands().pauses(), target)) {
				requirePauseTarget(queue, target);
			}
			audited(() -> QueueControl.of(queue).commands().end(target), () -> this.audit
				.publishCommand("QUEUE_RESUMED", queue.id(), target, request.by(), request.reason(), null));
			CommandResult result = this.groupCommands.awaitConfirmation(queue, target, null);
			String containerHint = queue.pausesAndLimits().container().targets().isEmpty() ? ""
					: " The application still pauses its listener container.";
			return new WebEndpointResponse<>(new CommandResult(result.carriedOut(), result.detail() + containerHint));
		}
		Action action = OFFERED.stream()
			.filter((each) -> each.id().equals(name))
			.findAny()
			.orElseThrow(() -> new InvalidParameterException("action", (name != null) ? name : "", ACTIONS));
		String reason = request.requiredReason();
		Instant now = queue.time().brokerNow();
		if (action == Action.END_SEARCH) {
			request.requireWholeQueue();
			Command end = new Command(action, Command.SEARCH, now, now.plus(GroupCommands.SHORT_VALIDITY), request.by(),
					reason);
			return new WebEndpointResponse<>(
					executeOnAllInstances(queue, end, "QUEUE_SEARCH_ENDED", "Partitions whose search has ended: %d."));
		}
		if (action == Action.RETRY_ALL) {
			request.requireWholeQueue();
			return new WebEndpointResponse<>(
					executeOnAllInstances(queue, RetryAll.command(queue, request.by(), reason), "QUEUE_ALL_RETRIED",
							"Records in memory whose delay has ended: %d. Those that wait in Kafka follow."));
		}
		if (action != Action.PAUSE) {
			return executeOnRecord(queue,
					new Command(action, target, now, now.plus(RECORD_COMMAND_VALIDITY), request.by(), reason));
		}
		Command pause = new Command(action, target, now, expiryOf(now, request.duration()), request.by(), reason);
		requirePauseTarget(queue, target);
		audited(() -> QueueControl.of(queue).commands().give(pause), () -> this.audit.publishCommand("QUEUE_PAUSED",
				queue.id(), target, request.by(), reason, request.duration()));
		return new WebEndpointResponse<>(this.groupCommands.awaitConfirmation(queue, target, pause));
	}

	/**
	 * Sends a command that each instance carries out once.
	 * @param summary format of the response, with {@code %d} for the sum of their results
	 */
	private CommandResult executeOnAllInstances(Queue queue, Command command, String eventType, String summary) {
		Runnable event = () -> this.audit.publishCommand(eventType, queue.id(), "", command.by(), command.reason(),
				null);
		Group asked = auditedIfUnconfirmed(() -> this.groupCommands.askAll(queue, command), event);
		event.run();
		boolean isComplete = asked.isComplete() && GroupCommands.haveAnswered(asked, command);
		return new CommandResult(isComplete,
				String.format(Locale.ROOT, summary, asked.results(command).stream().mapToInt(Integer::intValue).sum())
						+ (isComplete ? "" : " " + GroupCommands.explainMissingAnswer(asked)));
	}

	/**
	 * Sends a command for one record, and waits for the owner of its partition. The owner
	 * reports the number of affected records, so 1 means success. Without an answer, the
	 * command stays stored. The status is then 202, or 200 if the reports have a problem
	 * that keeps other instances from confirming.
	 */
	private WebEndpointResponse<CommandResult> executeOnRecord(Queue queue, Command command) {
		checkRecordCommand(queue, command);
		Runnable event = () -> this.audit.publishCommand("QUEUE_" + command.action().past(), queue.id(),
				command.target(), command.by(), command.reason(), null);
		auditedIfUnconfirmed(() -> this.groupCommands.askOne(queue, command), event);
		Group asked = awaitEffect(queue, command);
		List<Integer> results = asked.results(command);
		if (results.contains(OneTimeCommands.STILL_WAITS)) {
			QueueControl.of(queue).commands().end(command.target());
			return new WebEndpointResponse<>(new CommandResult(false,
					"The retry has no effect, because the record waits for something else, such as an earlier record or call of its key or partition, a free slot, or the end of a pause or outage."));
		}
		if (results.contains(OneTimeCommands.WAIT_ENDED) && !results.contains(1)) {
			event.run();
			return new WebEndpointResponse<>(
					new CommandResult(false,
							"The wait for the call has ended, and the partition goes to its next owner. " + (results
								.contains(0) ? "That owner has finished the record before it could skip it."
										: "The command is stored for a minute, so that this owner skips the record.")),
					results.contains(0) ? 200 : 202);
		}
		if (!results.isEmpty() && !results.contains(1)) {
			// Remove the command, or the next owner of the partition would try it again.
			QueueControl.of(queue).commands().end(command.target());
			throw noSuchRecord(command, "It is finished or has left this partition." + MOVED_HINT);
		}
		event.run();
		return results.isEmpty()
				? new WebEndpointResponse<>(
						new CommandResult(false,
								"It is stored for a minute, for the instance that has the record. "
										+ GroupCommands.explainMissingAnswer(asked)),
						(asked.problem() != null) ? 200 : 202)
				: new WebEndpointResponse<>(
						new CommandResult(true, "The instance that has the record has carried it out."));
	}

	/**
	 * The first answer may not be the one that counts. During a rebalance, the next owner
	 * can find the record finished before the former owner reports that it has acted.
	 */
	private Group awaitEffect(Queue queue, Command command) {
		return this.groupCommands.reports()
			.await(queue, (group) -> group.results(command).isEmpty() || group.results(command).contains(1)
					|| group.results(command).contains(OneTimeCommands.STILL_WAITS)
					|| (group.results(command).contains(0) && group.results(command).size() == group.fresh().size()));
	}

	static void audited(Runnable command, Runnable event) {
		auditedIfUnconfirmed(() -> {
			command.run();
			return true;
		}, event);
		event.run();
	}

	/**
	 * Runs a command. If it was stored but could not be confirmed, the audit event is
	 * published before the exception is rethrown, because the command may still take
	 * effect. After a success, the caller publishes the event.
	 */
	static <T> T auditedIfUnconfirmed(Supplier<T> command, Runnable event) {
		try {
			return command.get();
		}
		catch (UnconfirmedException ex) {
			event.run();
			throw ex;
		}
	}

	/** Refuses {@code fresh-first} if the queue's ordering or delay rules it out. */
	public static void checkFreshFirst(Queue queue, String setting) {
		if (setting.equals(LiveSetting.FRESH_FIRST.id()) && !queue.settings().properties().allowsFreshFirst()) {
			throw new ProblemException("queue/oldest-first", "Records must run oldest first", 409,
					"Queue '" + queue.id() + "' has an ordering or a delay, so new records cannot go first.",
					"Remove that setting if the records may run in any order.");
		}
	}

	/** Changes a limit for all instances, or ends such a change. */
	public CommandResult changeLimit(Queue queue, String name, @Nullable String value, Request request) {
		LiveSetting setting = settingOf(name);

		List<String> lanes = setting.isForLanes() ? queue.servedLanes().stream().map(QueueLane::name).toList()
				: List.of();
		String target = setting.target(request.targetOrEmpty());
		String text = (value != null) ? value.trim() : "";
		boolean isReset = text.equalsIgnoreCase(CONFIGURED)
				&& isInForce(QueueControl.of(queue).commands().limits(), target);
		if (!request.targetOrEmpty().isEmpty() && !lanes.contains(request.targetOrEmpty()) && !isReset) {
			throw new InvalidParameterException("target", request.targetOrEmpty(),
					Stream.concat(Stream.of("none, for the whole queue"), lanes.stream()).toList());
		}
		Instant now = queue.time().brokerNow();
		Command change = text.equalsIgnoreCase(CONFIGURED) ? null
				: new Command(Action.LIMIT, target, now, expiryOf(now, request.duration()), request.by(),
						request.requiredReason(), toStoredValue(queue, setting, text));
		if (change != null && setting == LiveSetting.RATE && sharesRate(queue, request.targetOrEmpty())) {
			throw new InvalidParameterException("target", request.targetOrEmpty(), List
				.of("none, or a lane with a rate of its own; this lane shares the rate of the queue, and would add to it"));
		}
		audited((change != null) ? () -> QueueControl.of(queue).commands().give(change)
				: () -> QueueControl.of(queue).commands().end(target),
				() -> this.audit.publishLimitChange(queue.id(), setting.id(), (change != null) ? change.value() : null,
						request));
		return this.groupCommands.awaitConfirmation(queue, target, change);
	}

	/**
	 * Whether a command exists for a target. Such a command may be ended even if the
	 * settings no longer have its lane or topic.
	 */
	static boolean isInForce(List<Command> commands, String target) {
		return commands.stream().anyMatch((command) -> command.target().equals(target));
	}

	/** Whether a lane uses the rate limit of its queue, instead of having its own. */
	private static boolean sharesRate(Queue queue, String lane) {
		return queue.engines()
			.stream()
			.filter((engine) -> engine.lane().equals(lane))
			.map(LaneEngine::limits)
			.anyMatch((limits) -> limits.rateOwner().isEmpty() && limits.rate().applies());
	}

	/** Checks the typed value of a limit, and returns the form in which it is stored. */
	private static String toStoredValue(Queue queue, LiveSetting setting, String text) {
		if (setting == LiveSetting.FRESH_FIRST && text.matches("(?i)on|true")) {
			return queue.settings().properties().freshFirst().age().toString();
		}
		if (setting == LiveSetting.FRESH_FIRST && text.matches("(?i)off|false")) {
			return LiveSetting.OFF;
		}
		if (setting == LiveSetting.RATE) {
			return storedRate(text);
		}
		boolean isDuration = setting == LiveSetting.TIMEOUT || setting == LiveSetting.FRESH_FIRST;
		Class<?> type = isDuration ? Duration.class : Integer.class;
		return ValueParser.tryParse(text, type)
			// A number without a unit is probably not meant as milliseconds.
			.filter((value) -> !isDuration || !isBareNumber(text))
			.map(Object::toString)
			.filter(setting::accepts)
			.orElseThrow(() -> new InvalidParameterException("value", text,
					List.of(setting.allowed(), "'" + CONFIGURED + "' to end a change")));
	}

	private static String storedRate(String text) {
		String expected = "a rate above 0; to start no record, pause the queue";
		try {
			WrittenRate rate = WrittenRate.parse(text);
			if (!rate.isZero()) {
				return rate.toString();
			}
		}
		catch (IllegalArgumentException ex) {
			expected = String.valueOf(ex.getMessage());
		}
		throw new InvalidParameterException("value", text, List.of(expected, "'" + CONFIGURED + "' to end a change"));
	}

	private static boolean isBareNumber(String text) {
		return text.matches("[+-]?[0-9]+");
	}

	/** Returns what {@link #changeLimit} would store for a value, and changes nothing. */
	public static String previewValue(Queue queue, String name, @Nullable String value) {
		LiveSetting setting = settingOf(name);
		String text = (value != null) ? value.trim() : "";
		return text.equalsIgnoreCase(CONFIGURED) ? CONFIGURED : toStoredValue(queue, setting, text);
	}

	private static LiveSetting settingOf(String name) {
		return Stream.of(LiveSetting.values())
			.filter((each) -> each.id().equals(name))
			.findAny()
			.orElseThrow(() -> new InvalidParameterException("setting", name,
					Stream.of(LiveSetting.values()).map(LiveSetting::id).toList()));
	}

	/**
	 * Requires a lane or partition of the queue, or no target. A partition must be
	 * spelled as Kafka does ({@code trips-1}, not {@code trips-01}), and must exist or be
	 * paused already. If the number of a topic's partitions is unknown, any number is
	 * accepted, unless the queue has a topic pattern.
	 */
	private static void requirePauseTarget(Queue queue, String target) {
		List<String> lanes = queue.servedLanes().stream().map(QueueLane::name).toList();
		TopicPartition partition = Command.partitionOf(target);
		boolean isOwn = partition != null && partition.toString().equals(target) && target.matches("[\\w.-]+")
				&& reads(queue, partition);
		// Ask the cluster only about a partition beyond the known ones, which may be
		// new.
		boolean isMissing = isOwn && partition != null
				&& partition.partition() >= queue.consumers()
					.partitionCounts()
					.getOrDefault(partition.topic(), queue.topics().hasPattern() ? 0 : Integer.MAX_VALUE)
				&& !isInForce(QueueControl.of(queue).commands().pauses(), target)
				&& !queue.cluster().topics().state(partition.topic()).partitions().contains(partition);
		if (!target.isEmpty() && (!isOwn || isMissing) && !lanes.contains(target)) {
			throw new InvalidParameterException("target", target,
					Stream
						.concat(Stream.of("none, for the whole queue"),
								Stream
									.concat(lanes.stream(),
											queue.consumers()
												.partitionCounts()
												.entrySet()
												.stream()
												.flatMap((topic) -> IntStream.range(0, topic.getValue())
													.mapToObj((number) -> topic.getKey() + "-" + number))))
						.toList());
		}
	}

	/** Whether the queue reads a partition, here or on another instance. */
	private static boolean reads(Queue queue, TopicPartition partition) {
		return queue.topics().consumes(partition.topic()) || queue.topics().sidePartitions().containsKey(partition)
				|| queue.recordsOf(partition) != null;
	}

	/**
	 * Refuses a command if its record is known not to be waiting or running, or if it
	 * cannot be dead-lettered for lack of a topic. A command must never wait for a record
	 * that is still to come.
	 */
	private void checkRecordCommand(Queue queue, Command command) {
		TopicPartition partition = Command.partitionOf(command.target());
		if (partition == null || !command.target().matches(".+@\\d{1,18}") || !reads(queue, partition)) {
			throw new InvalidParameterException("target", command.target(), List.of("a record, such as trips-0@1042"));
		}
		if (command.action() == Action.DEAD_LETTER && !queue.topics().writesDeadLetters()) {
			throw noDeadLetters(queue, "Use action 'skip' to drop the record.");
		}
		if (command.action() == Action.SKIP && hasStuckCall(queue, command, partition)) {
			return;
		}
		boolean isOrdered = queue.settings().properties().isOrdered();
		OpenRecords records = queue.recordsOf(partition);
		if (records != null && !records.isRevoked()) {
			long offset = command.offset();
			if (isOrdered && records.mayAwaitItsTurn(offset)) {
				throw awaitsItsTurn(command);
			}
			if (records.find(offset) == null && (records.isFinished(offset) || !records.hasRead(offset))) {
				throw noSuchRecord(command,
						"It is finished, has left this partition, or was not read yet." + MOVED_HINT);
			}
			return;
		}
		// This instance does not have the partition, so use the end offset, the owner's
		// report and the commit.
		TopicAdmin topics = queue.cluster().topics();
		if (!topics.state(partition.topic()).partitions().contains(partition)) {
			throw noSuchRecord(command, "There is no partition " + partition + ".");
		}
		long end = topics.offsets(List.of(partition), OffsetSpec.latest()).getOrDefault(partition, 0L);
		if (command.offset() >= end) {
			throw noSuchRecord(command,
					"It does not exist yet; the next record of the partition gets offset " + end + ".");
		}
		Group.Owned owner = this.groupCommands.reports().of(queue).partitions().get(partition.toString());
		// A report counts only if it is recent, and its instance has polled beyond the
		// commit.
		if (owner != null && owner.report().isFresh() && owner.status().next() > owner.status().committed()
				&& !owner.status().isPolled(command.offset())) {
			throw noSuchRecord(command, "It was not read yet.");
		}
		if (isOrdered && owner != null && owner.report().isFresh()
				&& owner.status()
					.records()
					.stream()
					.anyMatch((record) -> record.offset() == command.offset() && record.waitsBehindDeferred())) {
			throw awaitsItsTurn(command);
		}
		OffsetAndMetadata commit = queue.cluster().groups().commits(queue.group()).get(partition);
		if (commit != null && command.offset() < commit.offset()) {
			throw noSuchRecord(command, "It is finished or has left this partition." + MOVED_HINT);
		}
	}

	/** Whether a call for the record holds its key, even if the record has ended. */
	private boolean hasStuckCall(Queue queue, Command command, TopicPartition partition) {
		return queue.settings().properties().isOrdered() && (queue.engines()
			.stream()
			.anyMatch((engine) -> engine.stuckHandlers().endedRecordAt(partition, command.offset()).isPresent())
				|| this.groupCommands.reports()
					.of(queue)
					.fresh()
					.stream()
					.flatMap((report) -> report.status().stuckCalls().oldest().stream())
					.anyMatch((call) -> call.position().equals(command.target())));
	}

	static ProblemException noDeadLetters(Queue queue, String hint) {
		return new ProblemException("queue/no-dead-letters", "No dead-letter topic", 409,
				"Queue '" + queue.id() + "' writes no dead letters.", hint);
	}

	private static ProblemException awaitsItsTurn(Command command) {
		return new ProblemException("queue/no-such-record", "No such record", 404,
				"Record " + command.target()
						+ " is finished, was not read yet, or waits behind the first record of its key.",
				"If the backlog of a key waits in Kafka, only its first record can be skipped, retried or dead-lettered. For all of them, use the action skip-key or dead-letter-key.");
	}

	private static ProblemException noSuchRecord(Command command, String hint) {
		return new ProblemException("queue/no-such-record", "No such record", 404,
				"No record " + command.target() + " is waiting or running.", hint);
	}

	static @Nullable Instant expiryOf(Instant now, @Nullable String duration) {
		if (!StringUtils.hasText(duration)) {
			return null;
		}
		try {
			Duration length = ValueParser.tryParse(duration, Duration.class).orElse(Duration.ZERO);
			if (length.toMillis() < 1_000 || isBareNumber(duration)) {
				throw new IllegalArgumentException("Too short, or without a unit");
			}
			return now.plus(length);
		}
		catch (IllegalArgumentException | ArithmeticException | DateTimeException ex) {
			throw new InvalidParameterException("duration", duration, List.of("a duration such as 15m"));
		}
	}

	/**
	 * The parameters that all commands have in common.
	 *
	 * @param target a lane, partition or record, or {@code null} for the whole queue
	 * @param duration time after which the command ends by itself, or {@code null}
	 * @param reason text for the audit trail, or {@code null}
	 * @param by name of the user
	 */
	public record Request(@Nullable String target, @Nullable String duration, @Nullable String reason, String by) {

		public Request {
			target = OperatorText.of("target", target);
			duration = OperatorText.of("duration", duration);
			reason = OperatorText.of("reason", reason);
		}

		String targetOrEmpty() {
			return (this.target != null) ? this.target : "";
		}

		void requireWholeQueue() {
			if (!targetOrEmpty().isEmpty()) {
				throw new InvalidParameterException("target", targetOrEmpty(), List.of("none, for the whole queue"));
			}
		}

		String requiredReason() {
			if (!StringUtils.hasText(this.reason)) {
				throw OperatorText.invalid("reason", "");
			}
			return this.reason;
		}

	}

}
