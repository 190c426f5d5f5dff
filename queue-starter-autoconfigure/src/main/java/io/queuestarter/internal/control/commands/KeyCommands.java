package io.queuestarter.internal.control.commands;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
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
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.deferred.DeferredBacklog;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Digests;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Carries out each {@link KeyCommand} of a queue. Every instance reads the key, and gives
 * its engine a directive, so that a new owner runs no covered record. Until an instance
 * knows the key, it pauses the partition.
 * <p>
 * The engine ends a covered record when that gets a slot. This class ends those that get
 * none: the first, which may run or wait for a retry, and all during a pause. Afterwards
 * the owner removes the command. <em>Thread-safe</em>; one thread calls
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

	/** Volatile; the commands in force, by id. */
	private volatile Map<String, Run> runs = Map.of();

	/** Partitions whose offsets were reset before the commands were read. */
	private final Set<TopicPartition> resetUnread = ConcurrentHashMap.newKeySet();

	KeyCommands(Queue queue, Commands commands) {
		this.queue = queue;
		this.commands = commands;
		this.task = new RecurringTask(this::proceed, queue::isClosed);
	}

	public RecurringTask task() {
		return this.task;
	}

	/** The stored commands that are in force. */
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
		for (Command command : stored) {
			KeyCommand parsed = (command.action() == Command.Action.CANCEL_JOB) ? KeyCommand.of(command) : null;
			if (parsed != null && !command.isOver(now)) {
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

	/** The newest first, which decides if two operators act on a key at once. */
	List<KeyDirective> directives() {
		return this.runs.values()
			.stream()
			.filter((run) -> !run.isReset)
			.sorted(Comparator.comparing((Run run) -> run.stored.since()).reversed())
			.flatMap((run) -> Stream.ofNullable(run.directive))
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
		return results;
	}

	/** Returns the time until the next call. Waits for the broker. */
	private Duration proceed() {
		readKeys();
		Duration pause = UNTIL_WOKEN;
		for (Run run : this.runs.values()) {
			if (run.isReset) {
				LOGGER.warn("Queue '{}' drops a command, because the offsets of its partition were reset: {}",
						this.queue.id(), run.command.describe(run.stored));
				this.commands.end(run.stored.target());
			}
			else if (run.isRead) {
				proceed(run);
			}
			Duration idle = Duration.ofNanos(this.queue.time().nanoTime() - run.progressNanos);
			pause = Collections.min(List.of(pause, MAX_PAUSE, MIN_PAUSE.plus(idle.dividedBy(2))));
		}
		return pause;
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
						(sample.key() != null) ? ByteBuffer.wrap(sample.key()) : null,
						this.queue.settings().lanes().rules().of(sample.headers()).lane(), command.firstOffset(),
						command.lastOffset(), command.latestMillis(), command.skips(),
						new OperatorAction(run.stored.since(), run.stored.by(), run.stored.reason(), null, null),
						command.describe(run.stored));
				run.isRefused = hasEarlierRecord(run, directive);
				run.directive = run.isRefused ? null : directive;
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
	private boolean hasEarlierRecord(Run run, KeyDirective directive) {
		return this.queue.time().brokerNow().isBefore(run.stored.since().plus(NEW_FOR)) && this.queue.records()
			.stream()
			.filter((records) -> records.partition().equals(directive.partition()))
			.anyMatch((records) -> unfinished(records, directive).stream()
				.limit(1)
				.anyMatch((first) -> first.offset() < directive.firstOffset()));
	}

	private void proceed(Run run) {
		TopicPartition partition = run.command.partition();
		// The view first, because the records are then at least as new.
		PartitionView view = this.queue.partitions()
			.stream()
			.filter((each) -> each.partition().equals(partition))
			.findAny()
			.orElse(null);
		OpenRecords records = this.queue.records()
			.stream()
			.filter((each) -> each.partition().equals(partition))
			.findAny()
			.orElse(null);
		KeyDirective directive = run.directive;
		if (view == null || records == null) {
			run.next.clear();
			setResult(run, null);
			return;
		}
		if (directive == null) {
			setResult(run, run.isRefused ? NOT_FIRST : KEY_UNKNOWN);
		}
		else {
			boolean isPolled = view.isPolled(directive.lastOffset()) || (view.end() >= 0 && view.unfinished() == 0);
			setResult(run, (endRecords(run, directive, records) && isPolled) ? DONE : BEGUN);
		}
		Duration wait = COMMIT_TIME.plus(this.queue.settings().properties().ledger().commitInterval().multipliedBy(2));
		if (!Objects.equals(run.result, BEGUN) && view.commit().failingSince() == null
				&& this.queue.time().nanoTime() - run.progressNanos >= wait.toNanos()) {
			// A new command may have the same target.
			this.commands.refresh();
			if (this.runs.containsValue(run)) {
				this.commands.end(run.stored.target());
			}
		}
	}

	/**
	 * Ends the key's records in the order of their offsets, as far as that needs no wait.
	 * @return whether none is left, in memory or deferred
	 */
	private boolean endRecords(Run run, KeyDirective directive, OpenRecords records) {
		byte[] key = directive.keyBytes();
		if (run.next.isEmpty()) {
			DeferredBacklog deferred = records.deferredBacklog(Digests.ofKey(key));
			boolean isInLog = deferred != null && deferred.from() <= directive.lastOffset();
			run.next.addAll(unfinished(records, directive));
			if (run.next.isEmpty()) {
				return !isInLog && Objects.equals(deferred, records.deferredBacklog(Digests.ofKey(key)));
			}
		}
		for (Delivery first = run.next.peek(); first != null; first = run.next.peek()) {
			if (first.state() == DeliveryState.RELEASED) {
				// The record has returned to the log, so later ones must not overtake it.
				run.next.clear();
				break;
			}
			if (!first.isEnded() && !first.isWithFormerOwner()) {
				this.queue.engines().get(first.context().index()).keyDirectives().endIfCovered(first);
			}
			if (!first.isEnded() || first.state() == DeliveryState.RELEASED) {
				break;
			}
			run.next.remove();
			run.progressNanos = this.queue.time().nanoTime();
		}
		return false;
	}

	/** The due records that may have the key, also those before the first offset. */
	private static List<Delivery> unfinished(OpenRecords records, KeyDirective directive) {
		Object orderKey = DeliveryOrder.keyOf(directive.partition(), directive.keyBytes());
		List<Delivery> found = new ArrayList<>();
		records.forEach((delivery) -> {
			if (directive.isInReach(delivery) && delivery.context().isServed() && !delivery.awaitsSchedule()
					&& orderKey.equals(delivery.orderKey())) {
				found.add(delivery);
			}
		});
		found.sort(Comparator.comparingLong(Delivery::offset));
		return found;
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
		run.progressNanos = this.queue.time().nanoTime();
		this.commands.changed();
	}

	/** The state of one command on this instance. */
	private static final class Run {

		private final Command stored;

		private final KeyCommand command;

		/** The records that end next. */
		private final Deque<Delivery> next = new ArrayDeque<>();

		/** Volatile; null until the sample is read, and if it is deleted. */
		private volatile @Nullable KeyDirective directive;

		/** Volatile; set after the directive. */
		private volatile boolean isRead;

		/** Volatile; null unless this instance owns the partition. */
		private volatile @Nullable Integer result;

		/** Volatile; whether the offsets were reset after the command. */
		private volatile boolean isReset;

		private boolean isRefused;

		private long progressNanos;

		Run(Command stored, KeyCommand command, long nowNanos) {
			this.stored = stored;
			this.command = command;
			this.progressNanos = nowNanos;
		}

	}

}
