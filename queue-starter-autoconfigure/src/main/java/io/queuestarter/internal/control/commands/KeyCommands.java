package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.engine.admission.EndDirective;
import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.KeyEnding;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Carries out each {@link KeysCommand} of a queue. An instance reads its keys, and gives
 * its engine a directive for each, so that a new owner runs no covered record. Until an
 * instance knows the keys, it pauses the partition.
 * <p>
 * The owner ends a command when each {@link KeyEnding} is done, and that is committed.
 * The result of a command for one key is one of the constants. That of a
 * {@link FailingKeysCommand} is the number of its finished keys. The same task drives the
 * {@link TenantEndings}. <em>Thread-safe</em>; one thread calls {@link #proceed()}.
 */
public final class KeyCommands {

	/** The result of a command whose sample is deleted, so that nothing is done. */
	public static final int KEY_UNKNOWN = 0;

	/** The result once all covered records have ended. */
	public static final int DONE = 1;

	/** The result while the owner carries a command out. */
	public static final int BEGUN = 2;

	/**
	 * The result if an earlier record of the key is unfinished, so that nothing is done.
	 */
	public static final int NOT_FIRST = 3;

	/** An older command may have begun on another instance. */
	private static final Duration NEW_FOR = Duration.ofSeconds(15);

	private static final Logger LOGGER = LoggerFactory.getLogger(KeyCommands.class);

	private static final Duration UNTIL_WOKEN = Duration.ofDays(36_500);

	private static final Duration MIN_PAUSE = Duration.ofMillis(5);

	private static final Duration MAX_PAUSE = Duration.ofSeconds(1);

	/** A finished command stays this long, and two commit intervals, for a next owner. */
	private static final Duration COMMIT_TIME = Duration.ofSeconds(10);

	/** Operators see an action for this long after it is done. */
	static final Duration SHOWN_FOR = Duration.ofMinutes(1);

	private final Queue queue;

	private final Commands commands;

	private final RecurringTask task;

	private final ActionCounts counts;

	private final TenantEndings tenants;

	/** Volatile; replaced when a part changes. */
	private volatile Parts parts = new Parts(List.of(), Map.of(), false, 0);

	/** Volatile; the stored request for a {@link FailingKeysPlan}, or null. */
	private volatile @Nullable Command planRequest;

	/** Volatile; empty unless that request is new. */
	private volatile Map<String, Integer> planAnswer = Map.of();

	/** Volatile; whether offsets were reset since that request. */
	private volatile boolean arePlansOutdated;

	/** Volatile; the commands in force that have not ended, by id. */
	private volatile Map<String, Run> runs = Map.of();

	/** Partitions whose offsets were reset before the commands were read. */
	private final Set<TopicPartition> resetUnread = ConcurrentHashMap.newKeySet();

	KeyCommands(Queue queue, Commands commands) {
		this.queue = queue;
		this.commands = commands;
		this.task = new RecurringTask(this::proceed, queue::isClosed);
		this.counts = new ActionCounts(queue);
		this.tenants = new TenantEndings(queue, commands, this.counts, this.task::wake);
	}

	public ActionCounts counts() {
		return this.counts;
	}

	public TenantEndings tenants() {
		return this.tenants;
	}

	public RecurringTask task() {
		return this.task;
	}

	/** The stored parts of the action on all failing keys, the oldest first. */
	public List<Command> onFailingKeys() {
		return this.parts.stored();
	}

	/** Names the plans for all failing keys that are valid, or is null if none is. */
	public @Nullable String validPlans() {
		Command request = this.planRequest;
		return (request != null && !this.arePlansOutdated) ? request.value() : null;
	}

	/** The stored commands for single keys that are in force. */
	public List<Command> inForce() {
		return this.runs.values().stream().filter(Run::isForOneKey).map((run) -> run.stored).toList();
	}

	/**
	 * Drops the commands for partitions whose offsets were reset or lost, because their
	 * records are meant to run again. Call it before those records start. Never waits for
	 * the broker.
	 */
	public void offsetsWereReset(Collection<TopicPartition> partitions) {
		if (!partitions.isEmpty()) {
			this.resetUnread.addAll(partitions);
			this.commands.apply();
		}
	}

	/** Takes over the commands in force. One thread at a time. */
	void follow(List<Command> stored, Instant now) {
		Set<TopicPartition> reset = OrderedCopy.of(this.resetUnread);
		if (this.queue.pausesAndLimits().areKnown()) {
			this.resetUnread.removeAll(reset);
		}
		List<Command> inForce = stored.stream().filter((command) -> !command.isOver(now)).toList();
		followPlan(inForce, !reset.isEmpty(), now);
		this.counts.follow(inForce);
		followParts(inForce);
		this.tenants.follow(inForce, reset);
		Map<String, Run> next = new LinkedHashMap<>();
		for (Command command : inForce) {
			Run run = this.runs.get(command.id());
			run = (run != null && Objects.equals(run.stored.value(), command.value())) ? run : begin(command);
			if (run != null) {
				next.put(command.id(), run);
			}
		}
		next.values()
			.stream()
			.filter((run) -> reset.contains(run.command.partition()))
			.forEach((run) -> run.isReset = true);
		if (!next.keySet().equals(this.runs.keySet())) {
			this.runs = next;
			this.task.wake();
		}
	}

	private @Nullable Run begin(Command stored) {
		FailingKeysCommand part = FailingKeysCommand.of(stored);
		KeysCommand command = (part != null && !part.hasEnded()) ? part : KeyCommand.of(stored);
		return (command != null) ? new Run(stored, command, this.queue.time().nanoTime()) : null;
	}

	private void followPlan(List<Command> inForce, boolean isReset, Instant now) {
		Command request = inForce.stream()
			.filter((command) -> command.target().equals(FailingKeysPlan.TARGET))
			.findAny()
			.orElse(null);
		Command before = this.planRequest;
		this.arePlansOutdated = request != null && (isReset
				|| (this.arePlansOutdated && before != null && Objects.equals(before.value(), request.value())));
		this.planRequest = request;
		if (this.arePlansOutdated) {
			this.task.wake();
		}
		if (request == null || now.isAfter(request.since().plus(FailingKeysPlan.ANSWERED_FOR))) {
			this.planAnswer = Map.of();
		}
		else if (!this.planAnswer.containsKey(request.id())) {
			this.planAnswer = FailingKeysPlan.answer(this.queue, request);
		}
	}

	private void followParts(List<Command> inForce) {
		List<Command> stored = inForce.stream()
			.filter((command) -> command.target().startsWith(FailingKeysCommand.TARGET))
			.filter((command) -> this.parts.stored().contains(command) || FailingKeysCommand.of(command) != null)
			.toList();
		if (!stored.equals(this.parts.stored())) {
			Map<String, Integer> results = new LinkedHashMap<>();
			boolean areDone = !stored.isEmpty();
			for (Command command : stored) {
				FailingKeysCommand part = FailingKeysCommand.required(command);
				results.put(command.id(), part.finished());
				areDone &= part.finished() >= part.keys();
			}
			results.values().removeIf((finished) -> finished == 0);
			this.parts = new Parts(stored, results, areDone, this.queue.time().nanoTime());
			this.task.wake();
		}
	}

	/**
	 * The first that covers a record decides. Among the commands for single keys, that is
	 * the newest. The action on all failing keys never skips what such a command saves as
	 * dead letters, nor the other way round.
	 */
	List<EndDirective> directives() {
		Stream<KeyDirective> ofKeys = this.runs.values()
			.stream()
			.filter((run) -> !run.isReset)
			.sorted(Comparator.comparingInt(Run::precedence).thenComparing((run) -> run.stored.since()).reversed())
			.flatMap((run) -> run.endings.stream())
			.map(KeyEnding::directive);
		return Stream.<EndDirective>concat(ofKeys, this.tenants.directives()).toList();
	}

	/** Names of the partitions that must wait until a key is known. */
	Stream<String> partitionsToPause() {
		return this.runs.values()
			.stream()
			.filter((run) -> !run.isRead)
			.map((run) -> run.command.partition().toString());
	}

	/**
	 * For the commands whose partition this instance owns, how far they are, by id. The
	 * answer to a request for a plan is among them.
	 */
	Map<String, Integer> results() {
		Map<String, Integer> results = new LinkedHashMap<>(this.planAnswer);
		results.putAll(this.parts.results());
		results.putAll(this.tenants.results());
		this.runs.forEach((id, run) -> Stream.ofNullable(run.result).forEach((result) -> results.put(id, result)));
		return results;
	}

	/** Returns the time until the next call. Waits for the broker. */
	private Duration proceed() {
		readKeys();
		Collection<Run> current = this.runs.values();
		KeyEnding.proceed(this.queue,
				current.stream().filter((run) -> !run.isReset).flatMap((run) -> run.endings.stream()).toList());
		for (Run run : current) {
			if (run.isReset) {
				LOGGER.warn("Queue '{}' drops a command, because the offsets of its partition were reset: {}",
						this.queue.id(), run.command.describe(run.stored));
				end(run, 0);
			}
			else if (run.isRead) {
				proceed(run);
			}
		}
		if (this.arePlansOutdated) {
			this.commands.end(FailingKeysPlan.TARGET);
		}
		Duration whenIdle = this.parts.areDone() ? removeWhenShown(this.parts) : UNTIL_WOKEN;
		return Stream.concat(current.stream().map(Run::progressNanos), this.tenants.proceed().stream())
			.map((nanos) -> Duration.ofNanos(this.queue.time().nanoTime() - nanos))
			.map((idle) -> Collections.min(List.of(MAX_PAUSE, MIN_PAUSE.plus(idle.dividedBy(2)))))
			.min(Comparator.naturalOrder())
			.orElse(whenIdle);
	}

	private void readKeys() {
		QueueException failure = null;
		for (Run run : this.runs.values()) {
			try {
				// Reading thousands of samples is left to the owner.
				if (!run.isRead && (run.isForOneKey() || this.queue.recordsOf(run.command.partition()) != null)) {
					readKeys(run);
				}
			}
			catch (QueueException ex) {
				failure = ex;
			}
		}
		if (failure == null) {
			this.queue.findings().report("keys of commands", List.of());
		}
		else {
			this.queue.findings()
				.reportFailedCheck("keys of commands", "an operator skips or dead-letters a key, so "
						+ partitionsToPause().toList() + " wait until that key is read, or until the action cancel-key",
						failure);
		}
	}

	private void readKeys(Run run) {
		String topicId = this.commands.topicIdOf(run.stored);
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.of(this.queue), this.queue.time()::nanoTime)) {
			List<KeyEnding> endings = run.command
				.directives(this.queue, run.stored, topicId, this.counts.of(run.stored), scanner)
				.stream()
				.map((directive) -> new KeyEnding(directive, this.queue.time().nanoTime()))
				.toList();
			run.isRefused = run.isForOneKey() && endings.stream().anyMatch((ending) -> mustRefuse(run, ending));
			run.endings = run.isRefused ? List.of() : endings;
		}
		run.isRead = true;
		this.commands.apply();
	}

	/**
	 * Whether a new command would have to wait for an earlier record of its key, and so
	 * take effect at a time that nobody expects. A later owner does not ask, because it
	 * may repeat earlier records.
	 */
	private boolean mustRefuse(Run run, KeyEnding ending) {
		return this.queue.time().brokerNow().isBefore(run.stored.since().plus(NEW_FOR))
				&& ending.hasEarlierRecord(this.queue);
	}

	/** Reports how far a command is, and ends it some time after its last record. */
	private void proceed(Run run) {
		PartitionView view = this.queue.partitions()
			.stream()
			.filter((each) -> each.partition().equals(run.command.partition()))
			.findAny()
			.orElse(null);
		long now = this.queue.time().nanoTime();
		int done = (int) run.endings.stream().filter(KeyEnding::isDone).count();
		boolean isDone = view != null && done == run.endings.size();
		if (!isDone || !run.isDone) {
			run.unfinishedNanos = now;
		}
		run.isDone = isDone;
		boolean isCommitted = view != null && isDone && view.commit().savedNanos() - run.unfinishedNanos > 0;
		setResult(run, (view != null) ? run.resultOf(done, isCommitted) : null);
		Duration commitTime = COMMIT_TIME
			.plus(this.queue.settings().properties().ledger().commitInterval().multipliedBy(2));
		if (isCommitted && now - run.unfinishedNanos >= commitTime.toNanos()) {
			end(run, done);
		}
	}

	/** A part of the action on all failing keys leaves its result behind. */
	private void end(Run run, int finishedKeys) {
		// It may be cancelled by now, and a new command may have the same target.
		this.commands.refresh();
		if (!this.runs.containsValue(run)) {
			return;
		}
		if (run.command instanceof FailingKeysCommand part) {
			FailingKeysCommand ended = part.ended(finishedKeys);
			this.commands.give(ended.command(run.stored.since(), run.stored.by(), run.stored.reason()));
			this.counts.setDone(run.stored, true);
			LOGGER.warn("Queue '{}' has finished {} of {} failing keys in {}, and {} {} records on this instance",
					this.queue.id(), ended.finished(), ended.keys(), ended.partition(), part.outcome().pastTense(),
					this.counts.of(run.stored).count());
		}
		else {
			this.commands.end(run.stored.target());
		}
	}

	/**
	 * The owner of the first part removes an action that is done. Any other stays until
	 * an operator removes or replaces it, so that nobody misses that.
	 * @return the time until the next call
	 */
	private Duration removeWhenShown(Parts shown) {
		if (shown.areDone() && this.queue.time().nanoTime() - shown.sinceNanos() >= SHOWN_FOR.toNanos()
				&& this.queue.recordsOf(FailingKeysCommand.required(shown.stored().get(0)).partition()) != null) {
			this.commands.replace(shown.stored().stream().map(Command::target).toList(), List.of());
		}
		return MAX_PAUSE;
	}

	private void setResult(Run run, @Nullable Integer result) {
		if (Objects.equals(run.result, result)) {
			return;
		}
		if (result != null && run.result == null) {
			LOGGER.warn("Queue '{}': {}{}", this.queue.id(), run.command.describe(run.stored), run.remark());
		}
		if (run.command instanceof KeyCommand command) {
			noteProgress(run.stored, command, Objects.equals(result, DONE));
		}
		run.result = result;
		run.changedNanos = this.queue.time().nanoTime();
		this.commands.changed();
	}

	private void noteProgress(Command stored, KeyCommand command, boolean isDone) {
		this.counts.setDone(stored, isDone);
		if (isDone) {
			LOGGER.warn("Queue '{}' has finished the key in {}, and {} {} records on this instance", this.queue.id(),
					command.range(), command.outcome().pastTense(), this.counts.of(stored).count());
		}
	}

	/**
	 * The stored parts of the action on all failing keys, and since when they are so.
	 *
	 * @param results their finished keys by id, for instances that have not read them yet
	 */
	private record Parts(List<Command> stored, Map<String, Integer> results, boolean areDone, long sinceNanos) {
	}

	/** The state of one command on this instance. */
	private static final class Run {

		private final Command stored;

		private final KeysCommand command;

		/** Volatile; empty until the samples are read. A deleted sample has none. */
		private volatile List<KeyEnding> endings = List.of();

		/** Volatile; set after the endings. */
		private volatile boolean isRead;

		/** Volatile; null unless this instance owns the partition. */
		private volatile @Nullable Integer result;

		/** Volatile; whether the offsets were reset after the command. */
		private volatile boolean isReset;

		private boolean isRefused;

		/** Whether this instance owns the partition, and all endings are done. */
		private boolean isDone;

		/** No covered record was unfinished after this time, if it is done. */
		private long unfinishedNanos;

		private long changedNanos;

		Run(Command stored, KeysCommand command, long nowNanos) {
			this.stored = stored;
			this.command = command;
			this.changedNanos = nowNanos;
		}

		boolean isForOneKey() {
			return this.command instanceof KeyCommand;
		}

		int precedence() {
			return isForOneKey() ? 0 : (this.command.outcome() == KeyOutcome.DEAD_LETTER) ? 1 : -1;
		}

		int resultOf(int done, boolean isCommitted) {
			if (this.command instanceof FailingKeysCommand part) {
				// The last key counts only once the result is committed.
				return part.finished() + ((this.isDone && !isCommitted) ? Math.max(0, done - 1) : done);
			}
			if (this.endings.isEmpty()) {
				return this.isRefused ? NOT_FIRST : KEY_UNKNOWN;
			}
			return this.isDone ? DONE : BEGUN;
		}

		/** What the log adds when the owner begins. */
		String remark() {
			if (!isForOneKey()) {
				return ". This concerns " + this.endings.size() + " keys in " + this.command.partition();
			}
			if (this.isRefused) {
				return ". Nothing is done, because an earlier record of the key is unfinished";
			}
			return this.endings.isEmpty() ? ". Nothing is done, because the record that names the key is deleted" : "";
		}

		long progressNanos() {
			return this.endings.stream().mapToLong(KeyEnding::progressNanos).reduce(this.changedNanos, Math::max);
		}

	}

}
