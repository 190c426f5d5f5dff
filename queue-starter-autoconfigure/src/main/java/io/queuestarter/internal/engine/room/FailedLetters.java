package io.queuestarter.internal.engine.room;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * The strategy of a partition that an unordered dead-letter listener reads. Such a
 * listener retries without end, and has no topic to move letters to, so its failed
 * letters are dropped. New letters do not wait for those. <em>Consumer thread only.</em>
 */
record FailedLetters(Blockers blockers, RefetchSelector selector) implements BacklogStrategy {

	private static boolean isFailed(Delivery delivery) {
		return delivery.hasFailed() && delivery.waits().isParked();
	}

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		if (!RefetchSelector.wouldDroppingHelp(range, true)) {
			return false;
		}
		Blockers.Check check = this.blockers.check(range, nowNanos);
		return check.anyLaneRuns() && this.selector.drop(check, FailedLetters::isFailed);
	}

}
