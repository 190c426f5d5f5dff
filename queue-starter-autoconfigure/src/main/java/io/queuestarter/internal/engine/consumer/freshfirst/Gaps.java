package io.queuestarter.internal.engine.consumer.freshfirst;

import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.consumer.intake.FetchFlowControl;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.PendingRecordEvictor;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.consumer.intake.RetentionLoss;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.reread.RereadClient;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Asks for the gaps of one consumer's partitions: the old records that
 * {@code fresh-first} has jumped over. One gap of each partition is read at a time, while
 * the main consumer reads the new records. <em>Consumer thread only.</em>
 */
public final class Gaps implements RereadClient, PollStep {

	private static final Logger LOGGER = LoggerFactory.getLogger(Gaps.class);

	private final String queueId;

	private final Intake intake;

	private final FetchFlowControl flowControl;

	private final PendingRecordEvictor evictor;

	private final Supplier<Set<TopicPartition>> pausedByContainer;

	public Gaps(String queueId, Intake intake, Supplier<Set<TopicPartition>> pausedByContainer, long nowNanos) {
		this.queueId = queueId;
		this.intake = intake;
		this.flowControl = intake.gapFlowControl();
		this.evictor = new PendingRecordEvictor(null, this.flowControl, nowNanos);
		this.pausedByContainer = pausedByContainer;
	}

	/** Chooses the gaps, and keeps the pending records of one from blocking another. */
	@Override
	public void run(long nowNanos) {
		if (!this.intake.splitPartitions().isEmpty()) {
			this.intake.splitPartitions().forEach(this::chooseGap);
			this.evictor.evictIfNeeded(nowNanos);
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

	@Override
	public String subject() {
		return "the old records that fresh-first has jumped over";
	}

	@Override
	public boolean needsLargeFetches() {
		return true;
	}

	@Override
	public Collection<TopicPartition> partitionsToRead() {
		Collection<RangeReader> readers = this.flowControl.readers();
		return readers.isEmpty() ? List.of() : readers.stream().map(RangeReader::id).toList();
	}

	@Override
	public @Nullable Pass nextPass(TopicPartition id) {
		OwnedPartition partition = this.intake.partition(id);
		RangeReader reader = (partition != null) ? partition.gapReader() : null;
		return (partition != null && reader != null && wantsRecords(partition, reader)) ? new GapPass(partition, reader)
				: null;
	}

	private boolean wantsRecords(OwnedPartition partition, RangeReader reader) {
		return this.intake.partition(partition.id()) == partition && partition.gapReader() == reader
				&& !reader.isAtEnd() && !this.flowControl.isPaused(reader)
				&& !this.pausedByContainer.get().contains(partition.id());
	}

	/** Adds all polled records to the pending ones of a gap, until a limit pauses it. */
	private final class GapPass implements Pass {

		private final OwnedPartition partition;

		private final RangeReader reader;

		GapPass(OwnedPartition partition, RangeReader reader) {
			this.partition = partition;
			this.reader = reader;
		}

		@Override
		public PartitionRange range() {
			return this.reader.range();
		}

		@Override
		public long position() {
			return wantsRecords(this.partition, this.reader) ? this.reader.expectedPosition() : OVER;
		}

		@Override
		public int epochToCheck() {
			return this.reader.leaderEpoch();
		}

		/**
		 * A truncation also shows as a leader epoch above that of records which were read
		 * after the gap.
		 */
		@Override
		public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
			long gapEnd = range().end();
			int laterEpoch = this.partition.ranges()
				.all()
				.stream()
				.filter((range) -> range.end() > gapEnd && range.leaderEpoch() >= 0)
				.mapToInt(PartitionRange::leaderEpoch)
				.min()
				.orElse(Integer.MAX_VALUE);
			for (ConsumerRecord<byte[], byte[]> record : records) {
				if (record.offset() < gapEnd && record.leaderEpoch().orElse(-1) > laterEpoch) {
					truncated(record.offset());
					return;
				}
			}
			if (!records.isEmpty()) {
				Gaps.this.flowControl.add(this.reader, List.copyOf(records));
				records.clear();
			}
			Gaps.this.flowControl.reached(this.reader, end);
		}

		@Override
		public void deleted(long from, long logStart) {
			RetentionLoss.countLost(Gaps.this.intake.counts().lost(), this.reader, from, logStart);
		}

		@Override
		public void truncated(long offset) {
			LOGGER.warn("The log of '{}' was truncated; queue '{}' processes all records from offset {} on",
					this.partition.id(), Gaps.this.queueId, offset);
			Gaps.this.intake.rewind(this.partition, offset);
		}

	}

}
