package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.List;

import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Frees the commit metadata of a side partition in which paused records lie between
 * settled ones. The paused ones go through the schedule topic to the end of the
 * partition. There they form one range, so they do not move again. <em>Consumer thread
 * only.</em>
 */
final class CommitMetadataDefragmenter {

	private static final int MOST_AT_ONCE = 1_000;

	private final List<Lane> lanes;

	/** The records that were chosen last. */
	private final List<Delivery> moving = new ArrayList<>();

	CommitMetadataDefragmenter(List<Lane> lanes) {
		this.lanes = lanes;
	}

	/** Returns whether records are on their way. */
	boolean look(PartitionRange side, long nowNanos) {
		this.moving.removeIf((delivery) -> !delivery.isDropped() && delivery.waitsFor() != WaitReason.MOVE);
		if (this.moving.isEmpty() && side.window().isFragmented()) {
			side.ledger().forEachOutstanding((delivery) -> {
				if (this.moving.size() < MOST_AT_ONCE && isScattered(delivery)) {
					this.moving.add(delivery);
				}
			});
			this.moving.forEach((delivery) -> move(delivery, nowNanos));
		}
		return !this.moving.isEmpty();
	}

	/** A record in memory that has had no attempt is dropped instead. */
	private static boolean isScattered(Delivery delivery) {
		WaitReason reason = delivery.waitsFor();
		return (reason == WaitReason.OUTAGE || reason == WaitReason.PAUSE) && delivery.context().isServed()
				&& !delivery.isAwaited()
				&& (delivery.isDropped() ? delivery.range().dropped().isScattered() : delivery.attempt() != null);
	}

	private void move(Delivery delivery, long nowNanos) {
		Lane lane = this.lanes.get(delivery.context().index());
		Destination schedule = lane.routes().schedule(delivery, nowNanos);
		if (schedule != null && !delivery.fetchFor(() -> move(delivery, nowNanos))) {
			lane.settler().interventions().moveAside(delivery, schedule);
		}
	}

}
