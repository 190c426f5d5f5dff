package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Applies the retention of a topic to the unfinished records of one assigned partition.
 * With {@code retention.ms} of ten days, a record is close to its deletion after eight
 * days, and its deletion is imminent after nine. <em>Not thread-safe.</em>
 */
/*
 * Kafka deletes whole segments from the start of the log, each once its newest timestamp
 * is too old. Clients cannot see segments. But a record is certainly safe while it, or
 * any record before it, is young. So the first offset with a young timestamp divides the
 * log, and a backfill with old timestamps is safe behind a young record.
 *
 * With tiered storage, retention.ms and retention.bytes cover both tiers, and the local
 * limits delete no record.
 */
final class PartitionExpiry {

	/** How long a key is held, and the last answer is trusted, if a limit is unknown. */
	static final Duration IF_UNKNOWN = Duration.ofHours(1);

	/** About the time of ten attempts with the default delays. */
	static final Duration MAX_PATIENCE = Duration.ofSeconds(15);

	/**
	 * A short retention gets this margin, but at most half of itself. A record may wait
	 * until half of the margin is left, which must outlast the 45 seconds in which the
	 * partitions of a crashed instance have no owner.
	 */
	static final Duration MIN_MARGIN = Duration.ofMinutes(2);

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionExpiry.class);

	private static final Duration MIN_INTERVAL = Duration.ofMillis(500);

	private static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

	private final TimeSource time;

	private final TopicPartition partition;

	/** Identifies the assignment, because another one may have other offsets. */
	private final PartitionRanges ranges;

	private final LogSize size;

	private final Tombstones tombstones;

	private @Nullable TopicRetention retention;

	private @Nullable Threat byAge;

	private @Nullable Threat bySize;

	private @Nullable Threat toTombstones;

	private long dueNanos;

	/** When all requests last succeeded, or null. */
	private @Nullable Long knownNanos;

	PartitionExpiry(Queue queue, Waiting waiting) {
		this.time = queue.time();
		this.partition = waiting.view().partition();
		this.ranges = waiting.oldest().range().ranges();
		this.size = new LogSize(queue, this.partition);
		this.tombstones = new Tombstones(queue, this.partition);
	}

	boolean isOf(Waiting waiting) {
		return waiting.oldest().range().ranges() == this.ranges;
	}

	/**
	 * Returns the threats, and first asks the broker if that is due.
	 * @param current the settings of the topic, or {@code null} if they are unknown
	 */
	List<Threat> threatsTo(Waiting waiting, @Nullable TopicRetention current, @Nullable CaughtUp caughtUp,
			TopicAdmin admin) {
		if (current == null) {
			return List.of(guess(IF_UNKNOWN, "its settings cannot be read without DESCRIBE_CONFIGS"));
		}
		long now = this.time.nanoTime();
		if (!current.equals(this.retention) || now - this.dueNanos >= 0) {
			this.retention = current;
			try {
				refresh(waiting, current, caughtUp, admin);
				this.knownNanos = now;
			}
			catch (QueueException ex) {
				LOGGER.debug("The log of '{}' could not be examined; the last result counts", this.partition, ex);
			}
			boolean isUrgent = this.tombstones.isBehind()
					|| threats().stream().anyMatch((threat) -> threat.isClose().test(waiting.oldest()));
			this.dueNanos = this.time.nanoTime() + (isUrgent ? MIN_INTERVAL : intervalOf(current)).toNanos();
		}
		List<Threat> threats = new ArrayList<>(threats());
		if (this.knownNanos == null || now - this.knownNanos >= IF_UNKNOWN.toNanos()) {
			threats.add(guess(IF_UNKNOWN, "its offsets or records cannot be read"));
		}
		return List.copyOf(threats);
	}

	private List<Threat> threats() {
		return Stream.of(this.byAge, this.bySize, this.toTombstones).flatMap(Stream::ofNullable).toList();
	}

	private static Duration intervalOf(TopicRetention settings) {
		List<Duration> intervals = new ArrayList<>(List.of(MAX_INTERVAL));
		timeLimitsOf(settings).forEach((limit) -> intervals.add(marginOf(limit).dividedBy(10)));
		Stream.ofNullable(settings.bytes()).forEach((bytes) -> intervals.add(LogSize.intervalOf(bytes)));
		return Collections.max(List.of(MIN_INTERVAL, Collections.min(intervals)));
	}

	private static Stream<Duration> timeLimitsOf(TopicRetention settings) {
		return Stream.concat(Stream.ofNullable(settings.time()), Stream.ofNullable(settings.ofTombstones()));
	}

	private static Duration marginOf(Duration limit) {
		return Collections.max(List.of(limit.dividedBy(5), Collections.min(List.of(limit.dividedBy(2), MIN_MARGIN))));
	}

	private static Duration patienceOf(Duration limit) {
		return Collections.min(List.of(MAX_PATIENCE, marginOf(limit).dividedBy(8)));
	}

	private void refresh(Waiting waiting, TopicRetention settings, @Nullable CaughtUp caughtUp, TopicAdmin admin) {
		Duration age = settings.time();
		Long bytes = settings.bytes();
		Duration ofTombstones = settings.ofTombstones();
		// If a request fails, each record's own timestamp counts.
		this.byAge = (age != null) ? byAge(age, Long.MAX_VALUE, Long.MAX_VALUE) : null;
		this.bySize = (bytes != null) ? this.bySize : null;
		this.toTombstones = (ofTombstones != null) ? this.toTombstones : null;
		Duration shortest = timeLimitsOf(settings).min(Duration::compareTo).orElse(null);
		if (shortest != null && hasNoTimestamps(waiting, admin)) {
			// Kafka then goes by the time of its files.
			this.byAge = guess(Collections.min(List.of(IF_UNKNOWN, shortest.dividedBy(4))),
					"its records have no timestamps");
			this.toTombstones = null;
		}
		else {
			if (age != null) {
				this.byAge = byAge(age, firstYoungerThan(closeMillis(age), waiting, admin),
						firstYoungerThan(imminentMillis(age), waiting, admin));
			}
			if (ofTombstones != null) {
				this.toTombstones = toTombstones(ofTombstones, waiting, caughtUp, admin);
			}
		}
		if (bytes != null) {
			this.bySize = this.size.threat(bytes, settings.isTiered(), waiting, admin);
		}
	}

	private boolean hasNoTimestamps(Waiting waiting, TopicAdmin admin) {
		return waiting.oldest().polled().timestamp() < 0
				&& admin.latestTimestamp(List.of(this.partition)).filter(Instant.EPOCH::isAfter).isPresent();
	}

	/** The timestamps before this one are close to a limit. */
	private long closeMillis(Duration limit) {
		return this.time.brokerNow().toEpochMilli() - limit.minus(marginOf(limit)).toMillis();
	}

	private long imminentMillis(Duration limit) {
		return closeMillis(limit) - marginOf(limit).toMillis() / 2;
	}

	/** The first offset from which the log is younger than a timestamp. */
	private long firstYoungerThan(long millis, Waiting waiting, TopicAdmin admin) {
		if (millis <= 0 || waiting.oldest().polled().timestamp() >= millis) {
			return waiting.oldest().offset();
		}
		// The end is read first, because records that arrive later may be young.
		long end = offset(OffsetSpec.latest(), admin);
		long young = offset(OffsetSpec.forTimestamp(millis), admin);
		return (young >= 0) ? young : end;
	}

	private long offset(OffsetSpec which, TopicAdmin admin) {
		return Objects.requireNonNull(admin.offsets(List.of(this.partition), which).get(this.partition));
	}

	private Threat byAge(Duration limit, long closeBefore, long imminentBefore) {
		long close = closeMillis(limit);
		long imminent = imminentMillis(limit);
		return new Threat(
				"Kafka would soon delete waiting records of '" + this.partition.topic()
						+ "', because its retention.ms is " + limit.toMillis(),
				patienceOf(limit), false,
				(record) -> record.offset() < closeBefore && record.polled().timestamp() < close,
				(record) -> record.offset() < imminentBefore && record.polled().timestamp() < imminent);
	}

	/**
	 * The time of a tombstone begins when it is first compacted, whatever its timestamp.
	 * So it is also young if it was written after the partition was last caught up.
	 */
	private Threat toTombstones(Duration limit, Waiting waiting, @Nullable CaughtUp caughtUp, TopicAdmin admin) {
		long closeBefore = firstWrittenAfter(closeMillis(limit), waiting, caughtUp, admin);
		long imminentBefore = firstWrittenAfter(imminentMillis(limit), waiting, caughtUp, admin);
		this.tombstones.findBefore(closeBefore, waiting);
		return new Threat(
				"Kafka would soon delete a waiting tombstone of '" + this.partition.topic()
						+ "', because its delete.retention.ms is " + limit.toMillis(),
				patienceOf(limit), false, this.tombstones.holdsUpOneBefore(closeBefore, waiting),
				this.tombstones.holdsUpOneBefore(imminentBefore, waiting));
	}

	private long firstWrittenAfter(long millis, Waiting waiting, @Nullable CaughtUp caughtUp, TopicAdmin admin) {
		boolean isLater = caughtUp != null && caughtUp.time().toEpochMilli() >= millis
				&& caughtUp.end() <= waiting.oldest().offset();
		return isLater ? waiting.oldest().offset() : firstYoungerThan(millis, waiting, admin);
	}

	private Threat guess(Duration limit, String why) {
		return new Threat(
				"The retention of '" + this.partition.topic() + "' is unknown, because " + why
						+ ". So a key is held only for " + limit,
				limit, true, isOlderThan(limit), isOlderThan(limit.multipliedBy(2)));
	}

	private Predicate<Delivery> isOlderThan(Duration age) {
		long sentBefore = this.time.brokerNow().minus(age).toEpochMilli();
		long polledBefore = this.time.nanoTime() - age.toNanos();
		return (record) -> (record.polled().timestamp() >= 0 && record.polled().timestamp() <= sentBefore)
				|| record.polled().admittedNanos() - polledBefore <= 0;
	}

	/**
	 * The records of a partition that wait for held keys.
	 *
	 * @param oldest the one with the lowest offset
	 * @param stopsPartition whether they keep further records from being read
	 */
	record Waiting(PartitionView view, OpenRecords records, Delivery oldest, boolean stopsPartition) {
	}

	/** The end of a partition at a time when all of its records were finished. */
	record CaughtUp(long end, Instant time) {
	}

}
