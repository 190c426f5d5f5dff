package io.queuestarter.internal.engine.consumer;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RetentionLoss;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionRevoker;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;

/**
 * Passes polled records on to the {@link Intake}, which tracks and dispatches them. On
 * the way, it checks their offsets for a truncated log, a recreated topic and records
 * that retention has deleted. <em>Consumer thread only.</em>
 */
/*
 * Records enter the ledger when the container passes them to the listener, not when poll
 * returns them, because a container that is stopped in between drops them. If the
 * container drops records and polls again, the consumer seeks back to them.
 */
final class PollResults {

	private static final Logger LOGGER = LoggerFactory.getLogger(PollResults.class);

	private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final Consumer<?, ?> consumer;

	private final Intake intake;

	private final Positions positions;

	private final RetentionLoss retentionLoss;

	private final RecreatedTopicDetector recreatedTopics;

	private final PartitionRevoker revoker;

	/** Polled, but not yet passed to the listener. */
	private @Nullable ConsumerRecords<byte[], byte[]> awaitingListener;

	private long checkedNanos;

	PollResults(Consumer<?, ?> consumer, Intake intake, Positions positions, RetentionLoss retentionLoss,
			RecreatedTopicDetector recreatedTopics, PartitionRevoker revoker) {
		this.consumer = consumer;
		this.intake = intake;
		this.positions = positions;
		this.retentionLoss = retentionLoss;
		this.recreatedTopics = recreatedTopics;
		this.revoker = revoker;
	}

	/** Notes the result of a poll, and returns the records for the container. */
	ConsumerRecords<byte[], byte[]> polled(ConsumerRecords<byte[], byte[]> polled) {
		ConsumerRecords<byte[], byte[]> records = this.revoker.withoutLostPartitions(polled);
		if (records.isEmpty()) {
			this.intake.flowControl().reached(this.positions.after(records));
		}
		else {
			this.awaitingListener = records;
		}
		return records;
	}

	/**
	 * The first offset that has not been passed on, or -1 if it is unknown. The
	 * consumer's own position is after any records that the container has dropped.
	 */
	long positionOf(TopicPartition partition) {
		ConsumerRecords<byte[], byte[]> dropped = this.awaitingListener;
		return (dropped != null && dropped.partitions().contains(partition))
				? dropped.records(partition).get(0).offset() : this.positions.of(partition);
	}

	/** Seeks back to the records of the last poll if they never reached the listener. */
	void seekBackToDropped() {
		ConsumerRecords<byte[], byte[]> dropped = this.awaitingListener;
		if (dropped == null) {
			return;
		}
		this.awaitingListener = null;
		Set<TopicPartition> assigned = this.consumer.assignment();
		for (TopicPartition partition : dropped.partitions()) {
			if (assigned.contains(partition)) {
				long offset = dropped.records(partition).get(0).offset();
				LOGGER.warn("{} polled records of '{}' never reached the queue; fetching them again from offset {}",
						dropped.records(partition).size(), partition, offset);
				this.consumer.seek(partition, offset);
			}
		}
	}

	/**
	 * Finds truncated logs that no poll can show: a partition is full, and the records
	 * that would free it cannot be fetched again. Kafka's client also moves the position
	 * of a paused partition back.
	 */
	void rewindTruncatedIfDue(long nowNanos) {
		if (Math.abs(nowNanos - this.checkedNanos) < CHECK_NANOS) {
			return;
		}
		this.checkedNanos = nowNanos;
		for (OwnedPartition owned : List.copyOf(this.intake.partitions())) {
			long position = (owned.reader().isPositioned() && this.intake.flowControl().isPaused(owned.reader()))
					? this.positions.of(owned.id()) : -1;
			if (position >= 0 && position < owned.reader().next() && owned.hasDropped()) {
				logTruncation(owned, position);
				this.intake.rewind(owned, position);
			}
		}
	}

	private static void logTruncation(OwnedPartition owned, long offset) {
		LOGGER.warn(
				"The log of '{}' no longer reaches offset {}: it was truncated or recreated, or the commit was wrong. Its records run from offset {} on, perhaps again",
				owned.id(), owned.reader().next(), offset);
	}

	/** Adds records that the container passed to the listener. */
	void accept(ConsumerRecords<byte[], byte[]> polled) {
		ConsumerRecords<byte[], byte[]> records = withoutRewound(polled);
		this.retentionLoss.polled(records);
		List<TopicPartition> startedOver = new ArrayList<>();
		for (TopicPartition partition : records.partitions()) {
			OwnedPartition owned = this.intake.partition(partition);
			long first = records.records(partition).get(0).offset();
			if (owned != null && first < owned.reader().next()) {
				logTruncation(owned, first);
			}
			// A jump back to offset 0 suggests that the topic was recreated.
			if (first == 0 && owned != null && owned.reader().expectedPosition() > 0) {
				startedOver.add(partition);
			}
		}
		this.intake.accept(records);
		records.partitions().forEach(this::noteEnd);
		this.intake.flowControl().reached(this.positions.after(records));
		if (!startedOver.isEmpty()) {
			this.recreatedTopics.startedOver(startedOver.stream().map(this.intake::requirePartition).toList());
		}
		for (TopicPartition partition : records.partitions()) {
			this.intake.requirePartition(partition).ranges().noteTopicId(this.recreatedTopics.identityOf(partition));
		}
		this.awaitingListener = null;
	}

	/**
	 * Removes the partitions that must be polled again from another offset. These are
	 * partitions that await a seek, and partitions whose log was truncated while earlier
	 * unsettled records are not in memory, because they wait in their log or in a gap.
	 */
	private ConsumerRecords<byte[], byte[]> withoutRewound(ConsumerRecords<byte[], byte[]> records) {
		Set<TopicPartition> rewound = new HashSet<>();
		for (TopicPartition partition : records.partitions()) {
			OwnedPartition owned = this.intake.partition(partition);
			long first = records.records(partition).get(0).offset();
			if (owned != null && !owned.reader().isPositioned()) {
				rewound.add(partition);
			}
			else if (owned != null && first < owned.reader().next() && first > owned.ranges().watermark()
					&& (owned.hasDropped() || owned.ranges().isSplit())) {
				this.intake.rewind(owned, first);
				rewound.add(partition);
			}
		}
		return rewound.isEmpty() ? records : Positions.without(rewound, records);
	}

	/**
	 * For a delayed topic, notes the current end of the log. That limits the wait of
	 * records whose timestamp lies in the future.
	 */
	private void noteEnd(TopicPartition partition) {
		OwnedPartition owned = this.intake.partition(partition);
		if (owned != null && !owned.role().delay().isZero()) {
			owned.reader().pending().noteLogEnd(owned.reader().next() + this.positions.lag(partition));
		}
	}

}
