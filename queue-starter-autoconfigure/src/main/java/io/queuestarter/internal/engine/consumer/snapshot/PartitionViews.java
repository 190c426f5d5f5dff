package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.commit.Committer;
import io.queuestarter.internal.engine.consumer.freshfirst.FreshFirst;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView.Commit;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Takes snapshots of one consumer's partitions, at most every 200 ms unless the
 * partitions change. With hundreds of queues, a busy consumer takes one a second. Meters
 * and endpoints read the snapshots, because other threads must not use the Kafka consumer
 * or its ledgers. <em>Consumer thread only</em>, except {@link #latest()} and
 * {@link #records()}.
 */
public final class PartitionViews implements PollStep {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionViews.class);

	/** Time between two snapshots. */
	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	/** All busy queues of a process together take about 200 snapshots a second. */
	private static final long NANOS_PER_QUEUE = TimeUnit.MILLISECONDS.toNanos(5);

	private static final long LONGEST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Source partitions first. */
	private static final Comparator<OwnedPartition> ORDER = Comparator
		.<OwnedPartition, Boolean>comparing((partition) -> !partition.reader().usesQueueBuffer())
		.thenComparing((partition) -> partition.id().topic())
		.thenComparingInt((partition) -> partition.id().partition());

	private final Consumer<?, ?> consumer;

	private final Intake intake;

	private final Committer committer;

	private final FreshFirst freshFirst;

	private final ConsumerHost queue;

	private final TimeSource time;

	/** Volatile; written by the consumer thread. */
	private volatile List<PartitionView> latest = List.of();

	/** Volatile; written by the consumer thread. */
	private volatile List<OpenRecords> records = List.of();

	/** Consumer thread only. */
	private long takenNanos;

	/**
	 * Consumer thread only; when each watermark last waited for a reason that is no
	 * fault, such as a pause. Only the time since then counts as stuck.
	 */
	private final Map<OwnedPartition, Instant> lastWithoutFault = new WeakHashMap<>();

	/** Consumer thread only; when each watermark last waited for a healthy call. */
	private final Map<OwnedPartition, Instant> lastRunning = new WeakHashMap<>();

	public PartitionViews(Consumer<?, ?> consumer, Intake intake, Committer committer, FreshFirst freshFirst,
			ConsumerHost queue, TimeSource time) {
		this.consumer = consumer;
		this.intake = intake;
		this.committer = committer;
		this.freshFirst = freshFirst;
		this.queue = queue;
		this.time = time;
	}

	/** The last snapshot. Thread-safe. */
	public List<PartitionView> latest() {
		return this.latest;
	}

	/** Records of the partitions in the last snapshot. Thread-safe. */
	public List<OpenRecords> records() {
		return this.records;
	}

	/**
	 * Takes a snapshot if it is due. Without uncommitted work the usual interval applies,
	 * because the next poll is long, and an outdated snapshot would stay for seconds.
	 */
	@Override
	public void run(long nowNanos) {
		long age = nowNanos - this.takenNanos;
		long busyInterval = Math.min(LONGEST_INTERVAL_NANOS, NANOS_PER_QUEUE * this.queue.queueCount());
		if (age >= INTERVAL_NANOS && (age >= busyInterval || !this.committer.hasUncommitted())) {
			take();
		}
	}

	/** Makes the next snapshot due. */
	public void outdate() {
		this.takenNanos = this.time.nanoTime() - LONGEST_INTERVAL_NANOS;
	}

	public void take() {
		this.takenNanos = this.time.nanoTime();
		this.records = this.intake.partitions()
			.stream()
			.map((partition) -> new OpenRecords(partition, this.time))
			.toList();
		this.latest = this.intake.partitions().stream().sorted(ORDER).map(this::view).toList();
	}

	private PartitionView view(OwnedPartition partition) {
		PartitionRanges ranges = partition.ranges();
		RangeReader reader = partition.reader();
		Fetched fetched = fetched(partition.id());
		LogBounds log = this.queue.logBounds(partition.id()).withEndAtLeast(fetched.end());
		// Without a record so far, the ledger has no watermark.
		long next = (ranges.watermark() >= 0) ? ranges.watermark() : fetched.position();
		long delay = reader.nanosUntilDue(this.time);
		int tracked = (int) ranges.sum((range) -> range.ledger().tracked());
		boolean isBehind = tracked > 0 || !ranges.backlogs().isEmpty() || (log.end() > next && delay == 0);
		Commit commit = new Commit(partition.committedOffset(), partition.metadataLength(),
				ranges.commit().isTruncated(), this.committer.schedule().failingSince(), this.committer.savedNanos());
		OpenRecord head = headOf(ranges.first());
		boolean isFetchLimited = isPaused(partition);
		boolean isPaused = ranges.last().queues().isPaused();
		boolean readsOldestRange = partition.gapReader() == null || partition.gapReader().range() == ranges.first();
		// While another gap is read, the oldest gap is not fetched. That counts as a
		// fetch limit, which is no fault.
		StallReason stall = StallReason.of(head, isFetchLimited || !readsOldestRange, isPaused);
		if (!stall.isFault()) {
			((stall == StallReason.RUNNING) ? this.lastRunning : this.lastWithoutFault).put(partition, this.time.now());
		}
		Instant waitsSince = (isPaused || !reader.usesQueueBuffer()) ? null
				: waitsSince(partition, isBehind && delay == 0);
		return new PartitionView(partition.id(), this.queue.sideTopics().isScheduleTopic(partition.id().topic()),
				(int) ranges.sum((range) -> range.scheduled().get()), isFetchLimited, commit, ranges.watermark(),
				partition.unmovedSince(isBehind, this.time.now()), reader.ledger().next(), log,
				(int) Math.min(ranges.sum((range) -> range.window().size()), Integer.MAX_VALUE), tracked,
				(int) ranges.sum((range) -> range.ledger().settled()), (int) ranges.sum(PartitionRange::outstanding),
				outstandingByLane(ranges), head, waitsSince, delayedUntil(reader, delay), isPaused,
				excused(partition, head), this.freshFirst.view(partition, waitsSince),
				reader.ledger().restoredAhead(log.start(), log.end()), DeferredView.of(ranges.last()));
	}

	/**
	 * The time from which a watermark counts as stuck. The time of a call counts once the
	 * call has failed, unless its record is about to leave the partition.
	 */
	private Instant excused(OwnedPartition partition, @Nullable OpenRecord head) {
		Instant waited = this.lastWithoutFault.getOrDefault(partition, Instant.EPOCH);
		Instant ran = this.lastRunning.getOrDefault(partition, Instant.EPOCH);
		boolean staysFailed = head != null && head.error() != null && !head.isInHealthyCall()
				&& head.waitsFor() != WaitReason.DEAD_LETTER && head.waitsFor() != WaitReason.MOVE;
		return (staysFailed || waited.isAfter(ran)) ? waited : ran;
	}

	private boolean isPaused(OwnedPartition partition) {
		RangeReader gap = partition.gapReader();
		return this.intake.flowControl().isPaused(partition.reader())
				|| (gap != null && this.intake.gapFlowControl().isPaused(gap));
	}

	/**
	 * When the next delayed record runs, or null. A record in a schedule topic waits in
	 * several steps, so this is its scheduled time, not the end of the current step.
	 */
	private @Nullable Instant delayedUntil(RangeReader partition, long nanos) {
		ConsumerRecord<?, ?> next = partition.nextPending();
		if (nanos == 0 || next == null) {
			return null;
		}
		long scheduled = TimeUnit.MILLISECONDS.toNanos(Schedule.millisUntilDue(next, this.time));
		return this.time.now().plusNanos(Math.max(nanos, scheduled));
	}

	/**
	 * Since when the oldest record has been due without getting a slot, or null if none
	 * waits.
	 */
	private @Nullable Instant waitsSince(OwnedPartition partition, boolean isBehind) {
		Stream<Long> pending = partition.readers()
			.stream()
			.filter((reader) -> isBehind)
			.map(RangeReader::nextPending)
			.filter(Objects::nonNull)
			.map(ConsumerRecord::timestamp);
		Stream<Long> queued = partition.ranges()
			.all()
			.stream()
			.map((range) -> range.queues().first())
			.filter(Objects::nonNull)
			.map((each) -> each.polled().timestamp());
		Long oldest = Stream.concat(pending, queued).min(Comparator.naturalOrder()).orElse(null);
		if (oldest != null && oldest > 0) {
			return Instant.ofEpochMilli(oldest).plus(partition.role().delay());
		}
		// For records that have no timestamp or are not fetched yet, use the time at
		// which the watermark last moved.
		boolean waits = oldest != null || (isBehind && partition.ranges().first().ledger().tracked() == 0
				&& partition.ranges().backlogs().isEmpty());
		return waits ? partition.unmovedSince(true, this.time.now()) : null;
	}

	private static List<Integer> outstandingByLane(PartitionRanges ranges) {
		return IntStream.range(0, ranges.last().queues().lanes())
			.mapToObj((lane) -> (int) ranges.sum((range) -> range.outstanding(lane)))
			.toList();
	}

	private @Nullable OpenRecord headOf(PartitionRange range) {
		BacklogStrategy.Backlog oldest = range.backlogs().oldest();
		Delivery head = (oldest != null && oldest.from() < range.ledger().watermark()) ? oldest.first()
				: range.ledger().head();
		return (head != null) ? OpenRecord.of(head, this.time) : null;
	}

	/**
	 * The lag is checked first, because the consumer would ask the broker for an unknown
	 * position, and could swallow a wakeup.
	 */
	private Fetched fetched(TopicPartition partition) {
		try {
			OptionalLong lag = this.consumer.currentLag(partition);
			if (lag.isPresent()) {
				long position = this.consumer.position(partition, Duration.ZERO);
				return new Fetched(position, position + lag.getAsLong());
			}
		}
		catch (KafkaException | IllegalStateException ex) {
			LOGGER.debug("Position in '{}' is unknown", partition, ex);
		}
		return new Fetched(Long.MAX_VALUE, -1);
	}

	/** The offset to fetch next, and the end of the log, as the consumer knows them. */
	private record Fetched(long position, long end) {
	}

}
