package io.queuestarter.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.consumer.OpenRecords;
import io.queuestarter.delivery.Delivery;

/**
 * Carries out the commands that apply once, and keeps what came of them.
 * <em>Thread-safe.</em>
 */
public final class Errands {

	private static final Logger LOGGER = LoggerFactory.getLogger(Errands.class);

	private final Queue queue;

	private final QueueLanes lanes;

	private final AtomicInteger endedSearches = new AtomicInteger();

	/** Results of the commands in force, by id. Written by one thread at a time. */
	private final Map<String, Integer> results = new ConcurrentHashMap<>();

	/** Volatile; set before the queue starts. */
	private volatile Function<Command, @Nullable Integer> jobs = (command) -> null;

	Errands(Queue queue, QueueLanes lanes) {
		this.queue = queue;
		this.lanes = lanes;
	}

	/**
	 * Sets who carries out commands for jobs.
	 * @param handler returns 1 if it did, 0 if the job refused, or {@code null} if this
	 * instance does not have the job
	 */
	public void jobs(Function<Command, @Nullable Integer> handler) {
		this.jobs = handler;
	}

	/**
	 * What this instance has done.
	 * @return the number of records or jobs that were affected, by {@link Command#id()}
	 */
	public Map<String, Integer> results() {
		return Map.copyOf(this.results);
	}

	void follow(List<Command> commands) {
		this.results.keySet().retainAll(commands.stream().map(Command::id).toList());
		for (Command command : commands) {
			Integer result = this.results.containsKey(command.id()) ? null : carryOut(command);
			if (result != null) {
				this.results.put(command.id(), result);
				if (result > 0 && (command.action().isForRecord() || command.action() == Command.Action.GIVE_UP
						|| command.action() == Command.Action.END_SEARCH)) {
					LOGGER.warn("Queue '{}': {}", this.queue.id(), command);
				}
			}
		}
	}

	/** Returns null if this instance cannot carry it out now. */
	private @Nullable Integer carryOut(Command command) {
		return switch (command.action()) {
			case RETRY, DEAD_LETTER, SKIP -> onRecord(command);
			case GIVE_UP -> this.queue.giveUpPaused(false);
			case PAUSE_JOB, RESUME_JOB, CANCEL_JOB -> this.jobs.apply(command);
			case END_SEARCH -> endSearches();
			case PAUSE, LIMIT -> null;
		};
	}

	/** Returns the number of partitions with suspects. */
	private int endSearches() {
		int searched = (int) this.queue.records().stream().filter(OpenRecords::hasSuspects).count();
		if (searched > 0) {
			this.endedSearches.incrementAndGet();
		}
		return searched;
	}

	/** How often operators have ended the searches for a deadly record. */
	int endedSearches() {
		return this.endedSearches.get();
	}

	/**
	 * A new owner may not have polled the record yet, and a record that is being written
	 * cannot be taken.
	 */
	private @Nullable Integer onRecord(Command command) {
		TopicPartition partition = Command.partitionOf(command.target());
		List<OpenRecords> ledgers = this.queue.records()
			.stream()
			.filter((records) -> records.partition().equals(partition))
			.toList();
		boolean isPolled = this.queue.partitions()
			.stream()
			.anyMatch((view) -> view.partition().equals(partition) && view.isPolled(command.offset()));
		List<Delivery> found = new ArrayList<>();
		ledgers.forEach((records) -> records.forEach((delivery) -> {
			if (delivery.offset() == command.offset()) {
				found.add(delivery);
			}
		}));
		if (found.isEmpty()) {
			return (isPolled && !ledgers.isEmpty()) ? 0 : null;
		}
		return this.lanes.carryOut(command, found.get(0)) ? 1 : null;
	}

}
