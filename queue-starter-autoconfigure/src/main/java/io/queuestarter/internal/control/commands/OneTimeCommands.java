package io.queuestarter.internal.control.commands;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.settle.RecordInterventions;

/**
 * Carries out the commands of operators that apply once, such as skipping a record or
 * cancelling a job. Such a command stays stored for a while, and every instance reads it
 * repeatedly. So its result is remembered, both to report it and to avoid carrying out
 * the command twice. <em>Thread-safe.</em>
 */
public final class OneTimeCommands {

	/** The result of a retry of a record that must keep waiting, as for its key. */
	public static final int STILL_WAITS = -1;

	/**
	 * The result of a skip that has ended the wait for a call whose record goes to the
	 * next owner. That owner must still skip it, and may be this instance.
	 */
	public static final int WAIT_ENDED = 2;

	private static final Logger LOGGER = LoggerFactory.getLogger(OneTimeCommands.class);

	private final Queue queue;

	private final RetryAll retryAll;

	/** Results of the commands in force, by id. Written by one thread at a time. */
	private final Map<String, Integer> results = new ConcurrentHashMap<>();

	/** The commands that wait for a record from the log, by id. One thread at a time. */
	private final Map<String, Reading> readings = new HashMap<>();

	/** Volatile; set before the queue starts. */
	private volatile Function<Command, @Nullable Integer> jobHandler = (command) -> null;

	OneTimeCommands(Queue queue) {
		this.queue = queue;
		this.retryAll = new RetryAll(queue);
	}

	/**
	 * Sets the handler of commands for jobs.
	 * @param handler returns 1 if it has carried out the command, 0 if the job refused,
	 * or {@code null} if this instance does not have the job
	 */
	public void setJobHandler(Function<Command, @Nullable Integer> handler) {
		this.jobHandler = handler;
	}

	/**
	 * For each command that this instance has carried out, the number of affected records
	 * or jobs, by {@link Command#id()}.
	 */
	public Map<String, Integer> results() {
		return OrderedCopy.of(this.results);
	}

	/** Carries out those stored commands that have no result yet. */
	void carryOutNew(List<Command> commands) {
		this.results.keySet().retainAll(commands.stream().map(Command::id).toList());
		for (String id : List.copyOf(this.readings.keySet())) {
			if (commands.stream().noneMatch((command) -> command.id().equals(id))) {
				Objects.requireNonNull(this.readings.remove(id)).isFound().cancel(false);
			}
		}
		for (Command command : commands) {
			Integer before = this.results.get(command.id());
			boolean isOpen = before == null || (command.action() == Command.Action.SKIP && before == WAIT_ENDED);
			Integer result = isOpen ? carryOut(command) : null;
			if (result != null && (before == null || result == 1)) {
				this.results.put(command.id(), result);
				if (result > 0 && (command.action().isForRecord() || command.action() == Command.Action.GIVE_UP
						|| command.action() == Command.Action.END_SEARCH
						|| command.action() == Command.Action.RETRY_ALL)) {
					LOGGER.warn("Queue '{}': {}", this.queue.id(), command);
				}
			}
			// This is repeated at each read, because the command also applies to
			// partitions that are assigned later.
			if (command.action() == Command.Action.RETRY_ALL) {
				this.retryAll.proceed();
			}
		}
		this.retryAll.markCommandsApplied();
	}

	/**
	 * Returns the number of affected records or jobs, or null if this instance cannot
	 * carry out the command now.
	 */
	private @Nullable Integer carryOut(Command command) {
		return switch (command.action()) {
			case RETRY, DEAD_LETTER, SKIP -> onRecord(command);
			case GIVE_UP -> this.queue.deadLetterPaused(false);
			case PAUSE_JOB, RESUME_JOB, CANCEL_JOB -> this.jobHandler.apply(command);
			case END_SEARCH -> this.queue.consumers().endCrashSearches();
			case RETRY_ALL -> this.retryAll.start(command);
			case PAUSE, LIMIT, SKIP_KEY, DEAD_LETTER_KEY, PAUSE_TENANT, LIMIT_TENANT, END_TENANT, TENANT_PROGRESS ->
				null;
		};
	}

	/**
	 * Carries out a command for one record.
	 * @return 1 if it was carried out, 0 if the record is already settled,
	 * {@link #STILL_WAITS}, {@link #WAIT_ENDED}, or {@code null} to try again later: the
	 * record may be in the log or wait for its turn, and it cannot be changed while its
	 * copy is being written
	 */
	private @Nullable Integer onRecord(Command command) {
		TopicPartition partition = Command.partitionOf(command.target());
		if (partition == null) {
			return null;
		}
		Delivery ended = (command.action() == Command.Action.SKIP) ? freeKeyOfEnded(partition, command.offset()) : null;
		if (ended != null && ended.state() != DeliveryState.RELEASED) {
			return 1;
		}
		Integer result = onRecord(command, this.queue.recordsOf(partition));
		return (ended != null && !Objects.equals(result, 1)) ? Integer.valueOf(WAIT_ENDED) : result;
	}

	private @Nullable Integer onRecord(Command command, @Nullable OpenRecords records) {
		Reading reading = this.readings.get(command.id());
		if (reading != null && reading.isCarriedOut().get()) {
			return 1;
		}
		if (records == null || (reading != null && !reading.isFound().isDone() && !reading.of().isRevoked()
				&& records.mayAwaitItsTurn(command.offset()))) {
			return null;
		}
		if (records.mayAwaitItsTurn(command.offset())) {
			return inLog(command, records, reading);
		}
		Delivery delivery = records.find(command.offset());
		if (delivery == null) {
			return records.isFinished(command.offset()) ? 0 : null;
		}
		RecordInterventions interventions = this.queue.lanes().interventionsFor(delivery);
		if (command.action() == Command.Action.RETRY && interventions.mustKeepWaiting(delivery)) {
			return interventions.stuckHandlers().interruptCallsOf(delivery) ? 1 : STILL_WAITS;
		}
		return actOn(command, delivery) ? 1 : null;
	}

	/**
	 * Has a record read that may wait in the backlog of a tenant or lane. A record of a
	 * key must wait for its turn.
	 * @param last the last reading, which has had no effect, or {@code null}
	 */
	private @Nullable Integer inLog(Command command, OpenRecords records, @Nullable Reading last) {
		if (this.queue.settings().properties().isOrdered() || !records.hasRead(command.offset())) {
			return null;
		}
		if (last != null && !last.of().isRevoked() && !last.isFound().getNow(true)) {
			return 0;
		}
		if (command.action() == Command.Action.RETRY) {
			return STILL_WAITS;
		}
		AtomicBoolean isCarriedOut = new AtomicBoolean();
		CompletableFuture<Boolean> isFound = records.actOutOfTurn(command.offset(),
				(delivery) -> isCarriedOut.set(actOn(command, delivery)));
		if (isFound != null) {
			this.readings.put(command.id(), new Reading(records, isFound, isCarriedOut));
		}
		return null;
	}

	/**
	 * Frees the key of a stuck handler whose record has ended, for example as a dead
	 * letter.
	 * @return that record, or {@code null} if there is none
	 */
	private @Nullable Delivery freeKeyOfEnded(TopicPartition partition, long offset) {
		for (LaneEngine engine : this.queue.engines()) {
			Delivery ended = engine.stuckHandlers().endedRecordAt(partition, offset).orElse(null);
			if (ended != null) {
				engine.stuckHandlers().freeKeyOf(ended);
				return ended;
			}
		}
		return null;
	}

	/**
	 * Retries, dead-letters or skips a record. Returns false if the record was settled
	 * meanwhile, or cannot be dead-lettered.
	 */
	private boolean actOn(Command command, Delivery delivery) {
		RecordInterventions interventions = this.queue.lanes().interventionsFor(delivery);
		String why = command.toString();
		Destination deadLetterTopic = this.queue.lanes().admission().deadLetterOf(delivery);
		return switch (command.action()) {
			case RETRY -> interventions.retry(delivery, why);
			case DEAD_LETTER -> deadLetterTopic != null && interventions.deadLetter(delivery, deadLetterTopic, why);
			case SKIP -> skip(command, delivery, interventions);
			default -> throw new IllegalArgumentException("Not for a record: " + command);
		};
	}

	private boolean skip(Command command, Delivery delivery, RecordInterventions interventions) {
		boolean isSkipped = interventions.skip(delivery, command.toString());
		if (isSkipped) {
			this.queue.journal().skipped(delivery, command.operatorAction());
		}
		return isSkipped;
	}

	/** A request to read a record from the log, and to carry out a command on it. */
	private record Reading(OpenRecords of, CompletableFuture<Boolean> isFound, AtomicBoolean isCarriedOut) {
	}

}
