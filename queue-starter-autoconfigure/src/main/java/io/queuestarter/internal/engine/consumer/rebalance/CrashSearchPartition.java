package io.queuestarter.internal.engine.consumer.rebalance;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.crash.SearchedPartition;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.AwaitedLetters;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * Adapts a partition of this consumer to the search for a record that crashes the
 * process. Through it, the search sees whether records wait and what is committed, and
 * limits the records that enter the ledger. <em>Consumer thread only.</em>
 *
 * @param partition the partition's state in this assignment
 * @param intake knows the consumer's current partitions
 * @param positions knows whether the consumer is at the end of the log
 */
record CrashSearchPartition(OwnedPartition partition, Intake intake, Positions positions,
		TimeSource time) implements SearchedPartition {

	@Override
	public PartitionRanges ranges() {
		return this.partition.ranges();
	}

	@Override
	public boolean isClosed() {
		return this.intake.partition(this.partition.id()) != this.partition;
	}

	@Override
	public boolean hasArrivals() {
		return ranges().backlogs().awaitsRecords() || this.partition.readers()
			.stream()
			.anyMatch((reading) -> reading.hasPending() && !reading.isHeld() && reading.nanosUntilDue(this.time) == 0);
	}

	@Override
	public boolean hasUnpolledRecords() {
		TopicRole role = this.partition.role();
		return role.allowsSkipping() && role.delay().isZero() && this.positions.lag(id()) > 0;
	}

	@Override
	public void ensureWatermark() {
		RangeReader reader = this.partition.reader();
		long position = (reader.expectedPosition() < 0) ? this.positions.of(id()) : -1;
		if (position >= 0) {
			this.intake.flowControl().reached(reader, position);
		}
	}

	@Override
	public boolean isCaughtUp() {
		return !ranges().isSplit() && ranges().backlogs().isEmpty() && ranges().last().outstanding() == 0
				&& this.partition.reader().nextPending() == null && this.positions.isAtEnd(this.partition.id());
	}

	@Override
	public boolean isAwaitedBySource() {
		TopicRole role = this.partition.role();
		OwnedPartition source = (role.holdsWaiting() && !role.isSchedule())
				? this.intake.partition(new TopicPartition(role.source(), id().partition())) : null;
		AwaitedLetters letters = (source != null) ? source.ranges().awaitedLetters() : null;
		return letters != null && letters.isWaiting();
	}

	@Override
	public boolean isStored(CrashMark mark) {
		return this.partition.isStored(mark);
	}

	@Override
	public boolean isAheadOfCommit() {
		return this.partition.isAheadOfCommit();
	}

	@Override
	public void limitIntake(long records) {
		this.partition.allow(records);
	}

}
