package io.queuestarter.internal.engine.room;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * The strategy of an unordered source partition: its blocking records move to the side
 * topic. <em>Consumer thread only.</em>
 */
record MoveAside(Blockers blockers) implements BacklogStrategy {

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		if (range.window().isNearlyFull() || range.memory().isNearlySpent()) {
			Blockers.Check check = this.blockers.check(range, nowNanos);
			this.blockers.move(check, (delivery) -> this.blockers.isBlocking(delivery, check)
					|| (check.isWindowFull() && waitsAfterOutage(delivery)), this::destination);
		}
		return false;
	}

	/** However soon such a record is due, it will probably fail again. */
	private boolean waitsAfterOutage(Delivery delivery) {
		return delivery.waits().isParked() && !delivery.waits().isWithFormerOwner() && delivery.hasFailed()
				&& delivery.failedAttempts().hasMetOutage()
				&& this.blockers.lane(delivery).routes().sideTopics().areConfigured();
	}

	private @Nullable Destination destination(Delivery delivery) {
		Routes routes = this.blockers.lane(delivery).routes();
		return routes.sideTopics().areConfigured() ? routes.side(delivery) : this.blockers.lastResort(delivery);
	}

}
