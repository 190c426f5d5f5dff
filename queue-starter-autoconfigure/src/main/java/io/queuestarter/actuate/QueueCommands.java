package io.queuestarter.actuate;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.util.StringUtils;

import io.queuestarter.browse.InvalidParameterException;
import io.queuestarter.consumer.OpenRecords;
import io.queuestarter.queue.Command;
import io.queuestarter.queue.Command.Action;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.QueueLane;

/**
 * Checks commands of operators and gives them to a queue.
 *
 * @param audit audit trail
 */
record QueueCommands(QueueAudit audit) {

	private static final String RESUME = "resume";

	private static final List<String> ACTIONS = Stream
		.concat(Stream.of(RESUME), Arrays.stream(Action.values()).map(Action::id))
		.sorted()
		.toList();

	/** The broker limits the size of what all instances share. */
	private static final int LONGEST_REASON = 300;

	/** Time in which the instance that has the record must carry out the command. */
	private static final Duration RECORD_LIFE = Duration.ofMinutes(1);

	/**
	 * Gives a command.
	 * @return the problem, or null if the command was given
	 */
	@Nullable Problem give(Queue queue, @Nullable String name, @Nullable String target, @Nullable String duration,
			@Nullable String reason, String by) {
		String place = (target != null) ? target.trim() : "";
		if (RESUME.equals(name)) {
			requirePlace(queue, place);
			queue.commands().resume(place);
			this.audit.commanded("QUEUE_RESUMED", queue.id(), place, by, reason, null);
			return null;
		}
		Action action = Arrays.stream(Action.values())
			.filter((each) -> each.id().equals(name))
			.findAny()
			.orElseThrow(() -> new InvalidParameterException("action", (name != null) ? name : "", ACTIONS));
		if (!StringUtils.hasText(reason) || reason.length() > LONGEST_REASON) {
			throw new InvalidParameterException("reason", (reason != null) ? reason : "",
					List.of("a text of up to " + LONGEST_REASON + " characters"));
		}
		Instant now = Instant.now();
		Command command = new Command(action, place, now,
				(action == Action.PAUSE) ? end(now, duration) : now.plus(RECORD_LIFE), by, reason);
		if (action == Action.PAUSE) {
			requirePlace(queue, place);
		}
		else {
			Problem problem = examine(queue, command);
			if (problem != null) {
				return problem;
			}
		}
		queue.commands().give(command);
		this.audit.commanded("QUEUE_" + action.past(), queue.id(), place, by, reason, duration);
		return null;
	}

	/** Requires a lane or partition of the queue, or no target. */
	private static void requirePlace(Queue queue, String place) {
		List<String> lanes = queue.servedLanes().stream().map(QueueLane::name).toList();
		TopicPartition partition = Command.partitionOf(place);
		boolean isOwn = partition != null && partition.toString().equals(place) && reads(queue, partition);
		if (!place.isEmpty() && !isOwn && !lanes.contains(place)) {
			throw new InvalidParameterException("target", place,
					Stream
						.concat(Stream.of("none, for the whole queue"),
								Stream.concat(lanes.stream(),
										queue.records().stream().map((records) -> records.partition().toString())))
						.toList());
		}
	}

	/** Whether the queue reads a partition, here or on another instance. */
	private static boolean reads(Queue queue, TopicPartition partition) {
		return queue.topics().consumes(partition.topic()) || queue.topics().sidePartitions().containsKey(partition)
				|| queue.records().stream().anyMatch((records) -> records.partition().equals(partition));
	}

	/** Other instances cannot be asked, so only records of this one are looked up. */
	private static @Nullable Problem examine(Queue queue, Command command) {
		TopicPartition partition = Command.partitionOf(command.target());
		if (partition == null || !command.target().matches(".+@\\d{1,18}") || !reads(queue, partition)) {
			throw new InvalidParameterException("target", command.target(), List.of("a record, such as trips-0@1042"));
		}
		if (command.action() == Action.DEAD_LETTER && !queue.topics().writesDeadLetters()) {
			return Problem.of("queue/no-dead-letters", "No dead-letter topic", 409,
					"Queue '" + queue.id() + "' writes no dead letters.", "Use action 'skip' to drop the record.");
		}
		for (OpenRecords records : queue.records()) {
			if (records.partition().equals(partition) && records.find(command.offset()) == null) {
				return Problem.of("queue/no-such-record", "No such record", 404,
						"No record " + command.target() + " is waiting or running.",
						"It is finished, or was not read yet.");
			}
		}
		return null;
	}

	private static @Nullable Instant end(Instant now, @Nullable String duration) {
		if (!StringUtils.hasText(duration)) {
			return null;
		}
		try {
			Duration length = DurationStyle.detectAndParse(duration);
			if (length.compareTo(Duration.ofSeconds(1)) < 0) {
				throw new IllegalArgumentException("Too short, perhaps without a unit");
			}
			return now.plus(length);
		}
		catch (IllegalArgumentException | ArithmeticException | DateTimeException ex) {
			throw new InvalidParameterException("duration", duration, List.of("a duration such as 15m"));
		}
	}

}
