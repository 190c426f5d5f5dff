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

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.queue.KeyEnding;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Carries out each {@link KeyCommand} of a queue. Every instance reads the key, and gives
 * its engine a directive, so that a new owner runs no covered record. Until an instance
 * knows the key, it pauses the partition.
 * <p>
 * The owner removes a command when its {@link KeyEnding} is done. The action on all
 * failing keys shares the background task. <em>Thread-safe</em>; one thread calls
 * {@link #proceed()}.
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

	private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

	private static final Duration UNTIL_WOKEN = Duration.ofDays(36_500);

	private static final Duration MIN_PAUSE = Duration.ofMillis(5);

	private static final Duration MAX_PAUSE = Duration.ofSeconds(1);

	/** A finished command stays this long, and two commit intervals, for a next owner. */
	private static final Duration COMMIT_TIME = Duration.ofSeconds(10);

	private final Queue queue;

	private final Commands commands;

	private final RecurringTask task;

	private final FailingKeys failingKeys;

	/** Volatile; the stored action on all failing keys, or null. */
	private volatile @Nullable Command onFailingKeys;

	/** Volatile; the commands in force, by id. */
	private volatile Map<String, Run> runs = Map.of();

	/** Partitions whose offsets were reset before the commands were read. */
	private final Set<TopicPartition> resetUnread = ConcurrentHashMap.newKeySet();

	KeyCommands(Queue queue, Commands commands) {
		this.queue = queue;
		this.commands = commands;
		this.failingKeys = new FailingKeys(queue, commands);
		this.task = new RecurringTask(this::proceed, queue::isClosed);
	}

	public RecurringTask task() {
		return this.task;
	}

	/** The stored action on all failing keys, which may have ended; or null. */
	public @Nullable Command onFailingKeys() {
		return this.onFailingKeys;
	}

	/** The stored commands for single keys that are in force. */
	public List<Command> inForce() {
		return this.runs.values().stream().map((run) -> run.stored).toList();
	}

	/**
	 * Drops the commands for partitions whose offsets were reset or lost, because their
	 * records are meant to run again. Call it before those records start. Never waits for
	 * the broker.
	 */
	public void offsetsWereReset(Collection<TopicPartition> partitions) {
		if (!partitions.isEmpty() && this.queue.settings().properties().isOrdered()) {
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
		Map<String, Run> next = new LinkedHashMap<>();
		List<Command> inForce = stored.stream().filter((command) -> !command.isOver(now)).toList();
		this.onFailingKeys = inForce.stream()
			.filter((command) -> FailingKeysCommand.of(command) != null)
			.findAny()
			.orElse(null);
		if (this.failingKeys.follow(inForce, reset, now)) {
			this.task.wake();
		}
		for (Command command : inForce) {
			KeyCommand parsed = KeyCommand.of(command);
			if (parsed != null) {
				next.put(command.id(), Objects.requireNonNullElseGet(this.runs.get(command.id()),
						() -> new Run(command, parsed, this.queue.time().nanoTime())));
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

	/**
	 * The first that covers a record decides. Among the commands for single keys, that is
	 * the newest. The action on all failing keys never skips what such a command saves as
	 * dead letters, nor the other way round.
	 */
	List<KeyDirective> directives() {
		Stream<KeyDirective> ofSingleKeys = this.runs.values()
			.stream()
			.filter((run) -> !run.isReset)
			.sorted(Comparator.comparing((Run run) -> run.stored.since()).reversed())
			.flatMap((run) -> Stream.ofNullable(run.ending))
			.map(KeyEnding::directive);
		List<KeyDirective> ofAll = this.failingKeys.directives().toList();
		boolean goFirst = !ofAll.isEmpty() && ofAll.get(0).outcome() == KeyOutcome.DEAD_LETTER;
		return (goFirst ? Stream.concat(ofAll.stream(), ofSingleKeys) : Stream.concat(ofSingleKeys, ofAll.stream()))
			.toList();
	}

	/** Names of the partitions that must wait until a key is known. */
	Stream<String> partitionsToPause() {
		return this.runs.values()
			.stream()
			.filter((run) -> !run.isRead)
			.map((run) -> run.command.partition().toString());
	}

	/** For the commands whose partition this instance owns, how far they are, by id. */
	Map<String, Integer> results() {
		Map<String, Integer> results = new LinkedHashMap<>();
		this.runs.forEach((id, run) -> Stream.ofNullable(run.result).forEach((result) -> results.put(id, result)));
		this.failingKeys.addResults(results);
		return results;
	}

	/** Returns the time until the next call. Waits for the broker. */
	private Duration proceed() {
		readKeys();
		Collection<Run> current = this.runs.values();
		KeyEnding.proceed(this.queue,
				current.stream()
					.filter((run) -> !run.isReset)
					.flatMap((run) -> Stream.ofNullable(run.ending))
					.toList());
		Duration commitTime = COMMIT_TIME
			.plus(this.queue.settings().properties().ledger().commitInterval().multipliedBy(2));
		for (Run run : current) {
			if (run.isReset) {
				LOGGER.warn("Queue '{}' drops a command, because the offsets of its partition were reset: {}",
						this.queue.id(), run.command.describe(run.stored));
				this.commands.end(run.stored.target());
			}
			else if (run.isRead) {
				setResult(run, resultOf(run));
				removeIfOver(run, commitTime);
			}
		}
		return Stream
			.concat(current.stream().map(Run::progressNanos), Stream.ofNullable(this.failingKeys.proceed(commitTime)))
			.map((nanos) -> Duration.ofNanos(this.queue.time().nanoTime() - nanos))
			.map((idle) -> Collections.min(List.of(MAX_PAUSE, MIN_PAUSE.plus(idle.dividedBy(2)))))
			.min(Comparator.naturalOrder())
			.orElse(UNTIL_WOKEN);
	}

	private void readKeys() {
		QueueException failure = null;
		for (Run run : this.runs.values()) {
			try {
				if (!run.isRead) {
					readKey(run);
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

	private void readKey(Run run) {
		KeyCommand command = run.command;
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.of(this.queue), this.queue.time()::nanoTime)) {
			ConsumerRecord<byte[], byte[]> sample = command.readSample(scanner, READ_TIMEOUT);
			if (sample != null) {
				KeyDirective directive = new KeyDirective(command.partition(),
						DeliveryOrder.keyOf(command.partition(), sample.key()),
						this.queue.settings().lanes().rules().of(sample.headers()).lane(), command.firstOffset(),
						command.lastOffset(), command.latestMillis(), command.latestMillis(), command.outcome(),
						new OperatorAction(run.stored.since(), run.stored.by(), run.stored.reason(), null, null),
						command.describe(run.stored));
				KeyEnding ending = new KeyEnding(directive, this.queue.time().nanoTime());
				run.isRefused = mustRefuse(run, ending);
				run.ending = run.isRefused ? null : ending;
			}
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

	private @Nullable Integer resultOf(Run run) {
		KeyEnding ending = run.ending;
		if (ending == null) {
			boolean isOwner = this.queue.recordsOf(run.command.partition()) != null;
			return !isOwner ? null : run.isRefused ? NOT_FIRST : KEY_UNKNOWN;
		}
		return switch (ending.state()) {
			case ELSEWHERE -> null;
			case BEGUN -> BEGUN;
			case DONE -> DONE;
		};
	}

	private void removeIfOver(Run run, Duration commitTime) {
		if (!Objects.equals(run.result, BEGUN) && run.result != null
				&& this.queue.time().nanoTime() - run.progressNanos() >= commitTime.toNanos()
				&& this.queue.partitions()
					.stream()
					.anyMatch((view) -> view.partition().equals(run.command.partition())
							&& view.commit().failingSince() == null)) {
			// A new command may have the same target.
			this.commands.refresh();
			if (this.runs.containsValue(run)) {
				this.commands.end(run.stored.target());
			}
		}
	}

	private void setResult(Run run, @Nullable Integer result) {
		if (Objects.equals(run.result, result)) {
			return;
		}
		if (result != null && run.result == null) {
			LOGGER.warn("Queue '{}': {}{}", this.queue.id(), run.command.describe(run.stored),
					(result == KEY_UNKNOWN) ? ". Nothing is done, because the record that names the key is deleted"
							: (result == NOT_FIRST)
									? ". Nothing is done, because an earlier record of the key is unfinished" : "");
		}
		run.result = result;
		run.changedNanos = this.queue.time().nanoTime();
		this.commands.changed();
	}

	/** The state of one command on this instance. */
	private static final class Run {

		private final Command stored;

		private final KeyCommand command;

		/** Volatile; null until the sample is read, and if it is deleted. */
		private volatile @Nullable KeyEnding ending;

		/** Volatile; set after the ending. */
		private volatile boolean isRead;

		/** Volatile; null unless this instance owns the partition. */
		private volatile @Nullable Integer result;

		/** Volatile; whether the offsets were reset after the command. */
		private volatile boolean isReset;

		private boolean isRefused;

		private long changedNanos;

		Run(Command stored, KeyCommand command, long nowNanos) {
			this.stored = stored;
			this.command = command;
			this.changedNanos = nowNanos;
		}

		long progressNanos() {
			KeyEnding current = this.ending;
			return (current != null) ? Math.max(this.changedNanos, current.progressNanos()) : this.changedNanos;
		}

	}

}
