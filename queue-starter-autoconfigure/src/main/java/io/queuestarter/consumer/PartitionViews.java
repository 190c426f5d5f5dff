package io.queuestarter.consumer;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.consumer.PartitionView.Commit;
import io.queuestarter.delivery.Assignment;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.Schedule;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.dispatch.TaskQueue;
import io.queuestarter.ledger.PartitionLedger;

/**
 * Takes snapshots of one consumer's partitions for operators. <em>Consumer thread
 * only</em>, except {@link #latest()} and {@link #records()}.
 */
final class PartitionViews {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionViews.class);

	/** Time between two snapshots. */
	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	/** Source partitions first. */
	private static final Comparator<OwnedPartition> ORDER = Comparator
		.<OwnedPartition, Boolean>comparing((partition) -> !partition.isBuffered())
		.thenComparing((partition) -> partition.id().topic())
		.thenComparingInt((partition) -> partition.id().partition());

	private final Consumer<?, ?> consumer;

	private final Intake intake;

	private final Commits commits;

	private final ConsumerHost queue;

	private final TimeSource time;

	/** Volatile; written by the consumer thread. */
	private volatile List<PartitionView> latest = List.of();

	/** Volatile; written by the consumer thread. */
	private volatile List<OpenRecords> records = List.of();

	/** Consumer thread only. */
	private long takenNanos;

	/** Consumer thread only; when each watermark last waited without a fault. */
	private final Map<Assignment, Instant> excused = new WeakHashMap<>();

	PartitionViews(Consumer<?, ?> consumer, Intake intake, Commits commits, ConsumerHost queue, TimeSource time) {
		this.consumer = consumer;
		this.intake = intake;
		this.commits = commits;
		this.queue = queue;
		this.time = time;
	}

	/** The last snapshot. Thread-safe. */
	List<PartitionView> latest() {
		return this.latest;
	}

	/** Records of the partitions in the last snapshot. Thread-safe. */
	List<OpenRecords> records() {
		return this.records;
	}

	void takeIfDue() {
		if (this.time.nanoTime() - this.takenNanos >= INTERVAL_NANOS) {
			take();
		}
	}

	void take() {
		this.takenNanos = this.time.nanoTime();
		this.records = this.intake.partitions()
			.stream()
			.map((partition) -> new OpenRecords(partition.assignment(), this.time))
			.toList();
		this.latest = this.intake.partitions().stream().sorted(ORDER).map(this::view).toList();
	}

	private PartitionView view(OwnedPartition partition) {
		Assignment assignment = partition.assignment();
		PartitionLedger<Delivery> ledger = partition.ledger();
		LogBounds log = logOf(partition.id());
		// Without a record so far, the ledger has no watermark.
		long next = (ledger.watermark() >= 0) ? ledger.watermark() : position(partition.id());
		long delay = partition.nanosUntilDue(this.time);
		boolean isBehind = ledger.tracked() > 0 || (log.end() > next && delay == 0);
		Commit commit = new Commit(partition.committedOffset(), partition.metadataLength(), assignment.isTruncated(),
				this.commits.failingSince());
		OpenRecord head = headOf(assignment);
		if (!PartitionView.isAtFault(head, this.intake.isPaused(partition) || assignment.queues().isPaused())) {
			this.excused.put(assignment, this.time.now());
		}
		return new PartitionView(partition.id(), this.queue.sideTopics().keepsTime(partition.id().topic()),
				assignment.scheduled().get(), this.intake.isPaused(partition), commit, ledger.watermark(),
				partition.standsSince(isBehind, this.time.now()), ledger.next(), log, assignment.window(),
				ledger.tracked(), ledger.settled(), assignment.outstanding(), outstandingByLane(assignment), head,
				(assignment.queues().isPaused() || !partition.isBuffered()) ? null
						: waitsSince(partition, isBehind && delay == 0),
				delayedUntil(partition, delay), assignment.queues().isPaused(),
				this.excused.getOrDefault(assignment, Instant.EPOCH));
	}

	/**
	 * When the next record runs; a schedule topic waits in steps, which nobody needs to
	 * see.
	 */
	private @Nullable Instant delayedUntil(OwnedPartition partition, long nanos) {
		ConsumerRecord<?, ?> next = partition.nextPending();
		if (nanos == 0 || next == null) {
			return null;
		}
		long scheduled = TimeUnit.MILLISECONDS.toNanos(Schedule.millisUntilDue(next, this.time));
		return this.time.now().plusNanos(Math.max(nanos, scheduled));
	}

	private @Nullable Instant waitsSince(OwnedPartition partition, boolean isBehind) {
		ConsumerRecord<?, ?> next = isBehind ? partition.nextPending() : null;
		Long oldest = (next != null) ? Long.valueOf(next.timestamp()) : null;
		for (TaskQueue<Delivery> tasks : partition.assignment().queues().own()) {
			Delivery first = tasks.first();
			oldest = (first != null && (oldest == null || first.timestamp() < oldest)) ? Long.valueOf(first.timestamp())
					: oldest;
		}
		if (oldest != null && oldest > 0) {
			return Instant.ofEpochMilli(oldest).plus(partition.assignment().stage().delay());
		}
		// Records without a timestamp, or not fetched yet.
		boolean waits = oldest != null || (isBehind && partition.ledger().tracked() == 0);
		return waits ? partition.standsSince(true, this.time.now()) : null;
	}

	private static List<Integer> outstandingByLane(Assignment assignment) {
		return IntStream.range(0, assignment.queues().lanes()).mapToObj(assignment::outstanding).toList();
	}

	private @Nullable OpenRecord headOf(Assignment assignment) {
		Delivery head = assignment.ledger().head();
		return (head != null) ? OpenRecord.of(head, this.time) : null;
	}

	/** Uses the later end: from the last fetch or from the broker. */
	private LogBounds logOf(TopicPartition partition) {
		LogBounds asked = this.queue.log(partition);
		return new LogBounds(asked.start(), Math.max(asked.end(), fetchedEnd(partition)), asked.transaction(),
				asked.retention());
	}

	/**
	 * Offset to fetch next, or the largest one if it is not known yet. Then the consumer
	 * would ask the broker, and could swallow a wakeup.
	 */
	private long position(TopicPartition partition) {
		try {
			return this.consumer.currentLag(partition).isPresent() ? this.consumer.position(partition, Duration.ZERO)
					: Long.MAX_VALUE;
		}
		catch (KafkaException | IllegalStateException ex) {
			LOGGER.debug("Position in '{}' is unknown", partition, ex);
			return Long.MAX_VALUE;
		}
	}

	private long fetchedEnd(TopicPartition partition) {
		try {
			OptionalLong lag = this.consumer.currentLag(partition);
			return lag.isPresent() ? lag.getAsLong() + this.consumer.position(partition, Duration.ZERO) : -1;
		}
		catch (KafkaException | IllegalStateException ex) {
			LOGGER.debug("Log end of '{}' is unknown", partition, ex);
			return -1;
		}
	}

}
