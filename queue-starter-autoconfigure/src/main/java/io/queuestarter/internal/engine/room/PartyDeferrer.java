package io.queuestarter.internal.engine.room;

import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Makes room in a side partition with {@link DeferredParties}. It defers the largest
 * backlogs, and moves the retries that hold these up. Records are dropped only if no
 * further party can be deferred. <em>Consumer thread only.</em>
 *
 * @param tables the table of each side partition
 * @param mayDefer whether a record's headers tell what it waits for, and are certainly
 * the same when it is read again
 */
record PartyDeferrer(Map<TopicPartition, BacklogTable> tables, SidePartition side,
		BooleanSupplier mayDefer) implements BacklogStrategy {

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		DeferredParties parties = Objects.requireNonNull(this.tables.get(range.partition())).parties();
		boolean isMoving = false;
		// The copy of a suspect would not be a suspect.
		if (!range.suspects().exist()) {
			if (this.mayDefer.getAsBoolean() && parties.deferWhile(() -> needsRoom(range), (last) -> true)) {
				return true;
			}
			for (Delivery delivery : parties.blocking(nowNanos)) {
				isMoving |= this.side.moveIfPossible(delivery, nowNanos);
			}
		}
		if (range.memory().queueBytes().overflowsReserve()) {
			this.side.selector().dropStalled(parties.stalled());
		}
		return this.side.makeRoom(range, nowNanos) || isMoving;
	}

	private static boolean needsRoom(PartitionRange range) {
		return RefetchSelector.wouldDroppingHelp(range, true) || range.window().isNearlyFull()
				|| range.dropped().savedEntries() > 0;
	}

	@Override
	public void dropIfBehindDropped(Delivery delivery) {
		this.side.dropIfBehindDropped(delivery);
	}

}
