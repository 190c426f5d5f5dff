package io.queuestarter.internal.engine.consumer.freshfirst;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.FetchPauses;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.FetchFlowControl;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.PendingRecordEvictor;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.consumer.intake.RetentionLoss;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Readers;

/**
 * Reads the gaps of one consumer's partitions: the old records that {@code fresh-first}
 * has jumped over. It reads one gap of each partition at a time, while the main consumer
 * reads the new records. Its own Kafka consumer never joins the group, and exists only
 * while it is needed. After a failure, that consumer is closed, and opened again five
 * seconds later. <em>Consumer thread only.</em>
 */
public final class GapReader {

	private static final Logger LOGGER = LoggerFactory.getLogger(GapReader.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	/** Time without requests for end offsets after such a request has timed out. */
	private static final Duration ASK_AGAIN = Duration.ofSeconds(15);

	/**
	 * Time for which the consumer stays open without a gap, after a request for end
	 * offsets.
	 */
	private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

	/**
	 * Time between two polls while a gap is fetched. One thread polls both consumers, so
	 * the main consumer must not block for longer.
	 */
	private static final long FETCHING_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

	/** Time between two polls while no gap is fetched. */
	private static final long PAUSED_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

	private final ConsumerHost queue;

	private final Readers readers;

	private final Intake intake;

	private final FetchFlowControl flowControl;

	private final TimeSource time;

	private @Nullable Connection connection;

	private boolean hasFailed;

	private long backoffUntilNanos;

	private long askFromNanos;

	private long askedNanos;

	private long nanosUntilPoll = Long.MAX_VALUE;

	public GapReader(ConsumerHost queue, Readers readers, Intake intake, TimeSource time) {
		this.queue = queue;
		this.readers = readers;
		this.intake = intake;
		this.flowControl = intake.gapFlowControl();
		this.time = time;
		this.backoffUntilNanos = time.nanoTime();
		this.askFromNanos = this.backoffUntilNanos;
	}

	/**
	 * Requests the end offsets of partitions before a jump. That also proves that this
	 * reader works. Partitions without an answer are left out.
	 */
	Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
		if (isBackingOff() || this.time.nanoTime() - this.askFromNanos < 0) {
			return Map.of();
		}
		try {
			this.askedNanos = this.time.nanoTime();
			Consumer<?, ?> consumer = connect().consumer();
			List<TopicPartition> withLeader = partitions.stream()
				.filter((partition) -> hasLeader(consumer, partition))
				.toList();
			return withLeader.isEmpty() ? Map.of() : consumer.endOffsets(withLeader, TIMEOUT);
		}
		catch (TimeoutException ex) {
			LOGGER.warn("Queue '{}' could not read the ends of {}, so new records still wait; next attempt in {} s: {}",
					this.queue.id(), partitions, ASK_AGAIN.toSeconds(), ex.toString());
			this.askFromNanos = this.time.nanoTime() + ASK_AGAIN.toNanos();
			return Map.of();
		}
		catch (KafkaException ex) {
			failed(ex);
			return Map.of();
		}
	}

	private static boolean hasLeader(Consumer<?, ?> consumer, TopicPartition partition) {
		return consumer.partitionsFor(partition.topic(), TIMEOUT)
			.stream()
			.anyMatch((info) -> info.partition() == partition.partition() && info.leader() != null);
	}

	/**
	 * Polls once, without waiting.
	 * @param paused partitions that the container has paused
	 */
	public void pollGaps(Set<TopicPartition> paused) {
		this.intake.splitPartitions().forEach(this::chooseGap);
		this.nanosUntilPoll = this.flowControl.readers().isEmpty() ? Long.MAX_VALUE : PAUSED_NANOS;
		if (this.flowControl.readers().isEmpty()) {
			// The consumer stays open briefly, so that a partition that cannot jump yet
			// does not open a connection for each try.
			if ((this.connection != null && this.time.nanoTime() - this.askedNanos > LINGER_NANOS) || expireFailure()) {
				close();
				this.queue.gapsRead(null);
			}
			return;
		}
		try {
			if (!isBackingOff()) {
				poll(connect(), paused);
			}
		}
		catch (KafkaException ex) {
			failed(ex);
		}
	}

	/**
	 * Chooses the gap to read, which is usually the oldest. A new gap goes first, because
	 * its first records show whether the log was truncated. Next comes a gap with settled
	 * offsets ahead, because these take up commit metadata until they are passed.
	 */
	private void chooseGap(OwnedPartition partition) {
		RangeReader current = partition.gapReader();
		if (current != null && current.isAtEnd() && !current.hasPending()) {
			current.range().endHere();
		}
		List<PartitionRange> gaps = partition.ranges().gaps();
		PartitionRange next = Stream
			.concat(gaps.stream().filter(PartitionRange::isUnconfirmed),
					gaps.stream().filter((gap) -> gap.ledger().restoredRangesAhead() > 0))
			.findFirst()
			.orElse(gaps.isEmpty() ? null : gaps.get(0));
		if (next != ((current != null) ? current.range() : null)) {
			this.intake.readGap(partition, next);
		}
	}

	private void poll(Connection current, Set<TopicPartition> pausedByContainer) {
		Consumer<byte[], byte[]> consumer = current.consumer();
		Set<TopicPartition> wanted = this.flowControl.readers()
			.stream()
			.map(RangeReader::id)
			.collect(Collectors.toSet());
		if (!wanted.equals(consumer.assignment())) {
			consumer.assign(wanted);
		}
		this.flowControl.readers()
			.stream()
			.filter((reader) -> !reader.isPositioned())
			.forEach((reader) -> reader.seekToNext(consumer));
		long now = this.time.nanoTime();
		current.losses().checkPositionsIfDue(now);
		current.evictor().evictIfNeeded(now);
		Set<TopicPartition> paused = new HashSet<>(this.flowControl.paused());
		paused.addAll(pausedByContainer);
		current.pauses().apply(paused);
		ConsumerRecords<byte[], byte[]> records = Positions.withoutEmptyLists(consumer.poll(Duration.ZERO));
		current.losses().polled(records);
		for (TopicPartition partition : records.partitions()) {
			accept(this.intake.requirePartition(partition), records.records(partition));
		}
		this.flowControl.reached(new Positions(consumer).after(records));
		if (!records.isEmpty()) {
			this.queue.gapsRead(null);
		}
		this.nanosUntilPoll = !records.isEmpty() ? 0 : paused.containsAll(wanted) ? PAUSED_NANOS : FETCHING_NANOS;
	}

	/**
	 * Accepts the polled records of a gap, unless the log was truncated. That shows as an
	 * offset below the expected offset, or as a leader epoch above that of records which
	 * were read after the gap.
	 */
	private void accept(OwnedPartition partition, List<ConsumerRecord<byte[], byte[]>> records) {
		RangeReader reader = Objects.requireNonNull(partition.gapReader());
		long end = reader.range().end();
		int laterEpoch = partition.ranges()
			.all()
			.stream()
			.filter((range) -> range.end() > end && range.leaderEpoch() >= 0)
			.mapToInt(PartitionRange::leaderEpoch)
			.min()
			.orElse(Integer.MAX_VALUE);
		for (ConsumerRecord<byte[], byte[]> record : records) {
			if (record.offset() < reader.next()
					|| (record.offset() < end && record.leaderEpoch().orElse(-1) > laterEpoch)) {
				LOGGER.warn("The log of '{}' was truncated; queue '{}' processes all records from offset {} on",
						partition.id(), this.queue.id(), record.offset());
				this.intake.rewind(partition, record.offset());
				return;
			}
		}
		this.flowControl.add(reader, records);
	}

	private Connection connect() {
		if (this.connection == null) {
			Consumer<byte[], byte[]> consumer = this.readers.open(Readers.Purpose.BACKLOG);
			long now = this.time.nanoTime();
			this.connection = new Connection(consumer, new FetchPauses(this.queue.id(), consumer),
					new PendingRecordEvictor(consumer, this.flowControl, now),
					new RetentionLoss(this.queue.id(), (partition) -> consumer, new Positions(consumer),
							this.flowControl, this.intake.counts(), now));
		}
		return this.connection;
	}

	private void failed(KafkaException error) {
		close();
		this.hasFailed = true;
		this.backoffUntilNanos = this.time.nanoTime() + BACKOFF_NANOS;
		this.queue.gapsRead(error);
	}

	private boolean isBackingOff() {
		return this.time.nanoTime() - this.backoffUntilNanos < 0;
	}

	/**
	 * Forgets a failure if no further failure has followed in the five seconds after its
	 * back-off. Returns whether it did.
	 */
	private boolean expireFailure() {
		boolean isOver = this.hasFailed && this.time.nanoTime() - this.backoffUntilNanos > BACKOFF_NANOS;
		this.hasFailed &= !isOver;
		return isOver;
	}

	/** Time after which {@link #pollGaps} should be called again. */
	long nanosUntilPoll() {
		return this.nanosUntilPoll;
	}

	public void close() {
		if (this.connection != null) {
			Readers.close(this.connection.consumer());
			this.connection = null;
		}
		this.flowControl.readers().forEach(RangeReader::requireSeek);
	}

	private record Connection(Consumer<byte[], byte[]> consumer, FetchPauses pauses, PendingRecordEvictor evictor,
			RetentionLoss losses) {
	}

}
