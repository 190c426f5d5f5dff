package io.queuestarter.internal.engine.consumer.intake;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.reread.LogStart;

/**
 * Detects records that retention deleted before they were fetched. <em>Consumer thread
 * only.</em>
 */
/*
 * Kafka's client does not report that the record at its position was deleted. It just
 * continues at another offset, which shows as a jump.
 *
 * If a poll returns records, a jump may also come from transaction markers or compaction,
 * so only offsets below the start of the log count. If 100 was expected, 150 arrives and
 * the log starts at 140, then 40 records are lost. The client knows the start from the
 * same fetch: its metric 'records-lead' is the distance from the log start to the
 * position.
 *
 * A poll without records may also move the position, for example past transaction
 * markers. It reports that in ConsumerRecords.nextOffsets(), from which
 * FetchFlowControl.reached() advances the expected offset. So if the position is still
 * beyond the expected offset, the client must have reset it.
 */
public final class RetentionLoss {

	/** Time between two checks of partitions without polled records. */
	private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** The consumer that fetches a partition. */
	private final Function<TopicPartition, Consumer<?, ?>> consumers;

	private final Positions positions;

	private final FetchFlowControl flowControl;

	private final LostRecords lost;

	private long checkedNanos;

	public RetentionLoss(Function<TopicPartition, Consumer<?, ?>> consumers, Positions positions,
			FetchFlowControl flowControl, LostRecords lost, long now) {
		this.consumers = consumers;
		this.positions = positions;
		this.flowControl = flowControl;
		this.lost = lost;
		this.checkedNanos = now;
	}

	/**
	 * Checks the records of the last poll. Must be called before they enter the ledger.
	 */
	public void polled(ConsumerRecords<byte[], byte[]> records) {
		Map<TopicPartition, OffsetAndMetadata> positions = this.positions.after(records);
		for (TopicPartition id : records.partitions()) {
			RangeReader partition = this.flowControl.reader(id);
			long expected = (partition != null) ? partition.expectedPosition() : -1;
			long first = records.records(id).get(0).offset();
			OffsetAndMetadata position = positions.get(id);
			if (partition != null && expected >= 0 && first > expected && position != null) {
				countLost(this.lost, partition, expected,
						Math.min(first, LogStart.of(this.consumers.apply(id), id, position.offset()).orElse(0)));
			}
		}
	}

	/**
	 * Checks the positions of all partitions, once per second. That finds a loss after
	 * which no record was polled.
	 */
	public void checkPositionsIfDue(long now) {
		if (now - this.checkedNanos < CHECK_INTERVAL_NANOS) {
			return;
		}
		this.checkedNanos = now;
		this.lost.reportLastingDoubt(now);
		for (RangeReader partition : this.flowControl.readers()) {
			long expected = partition.expectedPosition();
			long position = (expected >= 0 && partition.isPositioned()) ? this.positions.of(partition.id()) : -1;
			if (position > expected) {
				countLost(this.lost, partition, expected, position);
				this.flowControl.reached(partition, position);
			}
		}
	}

	/** Counts the skipped offsets as lost, except those that were settled already. */
	public static void countLost(LostRecords lost, RangeReader partition, long from, long position) {
		long to = Math.min(position, partition.range().end());
		OffsetRanges settled = partition.ledger().settledAboveWatermark();
		long unsettled = to - from - (settled.below(to).count() - settled.below(from).count());
		if (unsettled > 0) {
			lost.unread(partition.id(), unsettled, from, to);
		}
		// A former owner lists the records of its backlogs as settled.
		partition.range().backlogs().lose(from, to, lost);
	}

}
