package io.queuestarter.internal.engine.room;

import java.util.Map;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * The strategy of an ordered partition, whose records cannot move to the side topic. Its
 * blocking records are dropped. {@link OrderedBacklogs} looks after the records that wait
 * behind them. <em>Consumer thread only.</em>
 *
 * @param hasLanes whether there are several lanes; only the records of another lane can
 * run behind waiting ones
 * @param sources the strategies of the source partitions that can have backlogs in the
 * log
 */
record StayInLog(Blockers blockers, RefetchSelector selector, boolean hasLanes,
		Map<TopicPartition, BacklogTable> sources) implements BacklogStrategy {

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		boolean isFull = range.window().isNearlyFull() || range.memory().isNearlySpent();
		boolean shouldDrop = RefetchSelector.wouldDroppingHelp(range, this.hasLanes);
		if (!isFull && !shouldDrop) {
			return false;
		}
		Blockers.Check check = this.blockers.check(range, nowNanos);
		if (isFull) {
			this.blockers.move(check, (delivery) -> this.blockers.isBlocking(delivery, check),
					this.blockers::lastResort);
		}
		return shouldDrop && this.selector.drop(check, RefetchSelector::isWaitingRetry);
	}

	@Override
	public void dropIfBehindDropped(Delivery delivery) {
		this.selector.dropIfBehindDropped(delivery);
	}

	@Override
	public boolean holdOr(Delivery delivery, Runnable enter) {
		BacklogTable table = this.sources.get(delivery.source());
		return ((table != null && table.isOrdered()) ? table : NONE).holdOr(delivery, enter);
	}

}
