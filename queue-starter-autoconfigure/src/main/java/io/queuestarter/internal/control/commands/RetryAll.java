package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.range.RetryCutOff;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Carries out the command that ends the retry delays of all records of a queue, in memory
 * and in the side and schedule topics.
 * <p>
 * The command holds the end offsets of these topics at the time it was given, the
 * "cut-offs". With a cut-off of 500, the copies up to offset 499 are retried now, and
 * later copies keep their delay. So all instances agree on the affected records, and the
 * next owner of a partition can continue the command. <em>Not thread-safe.</em>
 */
public final class RetryAll {

	/**
	 * The command expires this long after it was given, or after the timestamp of its
	 * latest copy if that is later. It must expire because all commands share the limited
	 * commit metadata.
	 */
	private static final Duration LIFETIME = Duration.ofHours(1);

	/**
	 * A command that may be older than this does not affect records that this instance
	 * has already attempted, because their delay may have begun after the command.
	 */
	private static final Duration MAX_FRESH_AGE = Duration.ofSeconds(15);

	/**
	 * A cut-off also has a latest timestamp, because a recreated topic reuses offsets.
	 * This margin is added to it for writers whose clocks are ahead.
	 */
	private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

	/**
	 * Time in which every instance with waiting records reads the command. Schedule
	 * partitions wait this long. Otherwise an instance that does not know the command yet
	 * could move its waiting records beyond the cut-off, to free memory for the records
	 * that arrive from the schedule topic.
	 */
	private static final Duration PROPAGATION_TIME = Duration.ofSeconds(3);

	private final Queue queue;

	private long startedNanos;

	/** When this instance last applied the stored commands, or null if it never has. */
	private @Nullable Long commandsAppliedNanos;

	RetryAll(Queue queue) {
		this.queue = queue;
	}

	/** Creates the command for the records that wait now. Waits for the broker. */
	public static Command command(Queue queue, String by, String reason) {
		TopicAdmin topics = queue.cluster().topics();
		List<TopicPartition> partitions = topics.states(queue.topics().sideAndScheduleTopics())
			.values()
			.stream()
			.flatMap((topic) -> topic.partitions().stream())
			.toList();
		Map<TopicPartition, OffsetAndMetadata> commits = queue.cluster().groups().commits(queue.group());
		Map<TopicPartition, Long> ends = new HashMap<>(
				partitions.isEmpty() ? Map.of() : topics.offsets(partitions, OffsetSpec.latest()));
		ends.entrySet()
			.removeIf((end) -> end.getValue() == commits.getOrDefault(end.getKey(), new OffsetAndMetadata(0)).offset());
		Instant now = queue.time().brokerNow();
		// The copies have the timestamps of their writers, whose clocks may be ahead.
		Instant latest = topics.latestTimestamp(ends.keySet()).filter(now::isBefore).orElse(now);
		return new Command(Command.Action.RETRY_ALL, Command.RETRY_DELAYS, now, latest.plus(LIFETIME), by, reason,
				ends.isEmpty() ? null : EndOffsetsText.write(ends));
	}

	/**
	 * Notes that this instance has just applied all stored commands. A command that
	 * appears at the next read cannot be much older than this moment.
	 */
	void markCommandsApplied() {
		this.commandsAppliedNanos = this.queue.time().nanoTime();
	}

	/**
	 * Begins to carry out a new command. Returns the number of records in memory whose
	 * delay it has ended.
	 */
	int start(Command command) {
		this.startedNanos = this.queue.time().nanoTime();
		long latest = Objects.requireNonNullElse(command.until(), command.since())
			.minus(LIFETIME)
			.plus(MAX_CLOCK_SKEW)
			.toEpochMilli();
		Map<TopicPartition, RetryCutOff> cutOffs = new HashMap<>();
		EndOffsetsText.read(Objects.toString(command.value(), ""))
			.forEach((partition, end) -> cutOffs.put(partition, new RetryCutOff(end, latest)));
		this.queue.lanes().admission().endRetryDelays(cutOffs);
		boolean isFresh = (this.commandsAppliedNanos != null
				&& this.startedNanos - this.commandsAppliedNanos < MAX_FRESH_AGE.toNanos())
				|| this.queue.time().brokerNow().isBefore(command.since().plus(MAX_FRESH_AGE));
		return this.queue.records().stream().mapToInt((records) -> endDelays(records, isFresh)).sum();
	}

	/** Applies the last command to the partitions that this instance has now. */
	void proceed() {
		boolean hasPropagated = this.queue.time().nanoTime() - this.startedNanos >= PROPAGATION_TIME.toNanos();
		for (OpenRecords records : this.queue.records()) {
			RetryCutOff cutOff = this.queue.lanes().admission().retryCutOff(records.partition());
			if (cutOff.end() > 0 && (hasPropagated
					|| !this.queue.topics().sideTopics().isScheduleTopic(records.partition().topic()))) {
				records.endStoredRetryDelays(cutOff);
				// When the command started, a copy may have passed admission without
				// waiting yet.
				endDelays(records, false);
			}
		}
	}

	/**
	 * Ends the retry delays of one partition's records in memory, and returns their
	 * number. The cut-off applies only to copies, and not to records of a source topic,
	 * to which the queue has added no headers.
	 */
	private int endDelays(OpenRecords records, boolean includesAttempted) {
		RetryCutOff cutOff = this.queue.lanes().admission().retryCutOff(records.partition());
		AtomicInteger count = new AtomicInteger();
		records.forEach((delivery) -> {
			boolean isCovered = !delivery.range().role().holdsCopies()
					|| cutOff.covers(delivery.offset(), delivery.polled().timestamp());
			if (isCovered && (includesAttempted || !delivery.isBegun())
					&& this.queue.lanes().interventionsFor(delivery).endRetryDelay(delivery)) {
				count.incrementAndGet();
			}
		});
		return count.get();
	}

}
