package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.List;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Frees the commit metadata of a side partition in which waiting and settled records
 * alternate. The metadata lists the settled offsets above the watermark, so such a
 * pattern fills it and stops the partition.
 * <p>
 * Records that are paused or keep failing are moved through the schedule topic to the end
 * of the partition. There they have consecutive offsets, which need little metadata, so
 * they do not move again. A <em>dropped</em> record, whose content was removed from
 * memory, is fetched first. <em>Consumer thread only.</em>
 */
final class CommitMetadataDefragmenter {

	private static final int MAX_CONCURRENT_MOVES = 1_000;

	private final List<Lane> lanes;

	CommitMetadataDefragmenter(List<Lane> lanes) {
		this.lanes = lanes;
	}

	/**
	 * Starts moves if the metadata is nearly full. Returns whether moves are in progress.
	 */
	boolean defragment(PartitionRange range, long nowNanos) {
		if (!range.window().isMetadataNearlyFull()) {
			return false;
		}
		// The lowest offsets are chosen anew each time, because a record may not be
		// fetched before its neighbour.
		List<Delivery> lowest = new ArrayList<>();
		range.ledger().forEachOutstanding((delivery) -> {
			if (lowest.size() < MAX_CONCURRENT_MOVES
					&& (isUnderWay(delivery) || (shouldMove(delivery) && delivery.mayMove(nowNanos)))) {
				lowest.add(delivery);
			}
		});
		lowest.stream().filter((delivery) -> !isUnderWay(delivery)).forEach((delivery) -> move(delivery, nowNanos));
		return !lowest.isEmpty();
	}

	/**
	 * Whether a record is moving, or is being fetched for an action. That may be an
	 * operator's command, which a move would replace.
	 */
	private static boolean isUnderWay(Delivery delivery) {
		return delivery.hasRestoreAction() || delivery.waitsFor() == WaitReason.MOVE;
	}

	/**
	 * Whether a record is paused or waits for a retry, and should move. These records
	 * stay:
	 * <ul>
	 * <li>A record that is in memory and has had no attempt, because its content can be
	 * dropped instead.</li>
	 * <li>A dropped record, unless the dropped offsets are so scattered that the move
	 * would free much metadata.</li>
	 * </ul>
	 */
	private static boolean shouldMove(Delivery delivery) {
		WaitReason reason = delivery.waitsFor();
		boolean isRetry = delivery.state() == DeliveryState.WAITING && delivery.attempts() > 0
				&& (reason == WaitReason.RETRY || reason == WaitReason.RETRY_AFTER || reason == WaitReason.FETCH);
		return (isRetry || reason == WaitReason.OUTAGE || reason == WaitReason.PAUSE) && delivery.context().isServed()

				&& (delivery.isDropped() ? delivery.range().dropped().isScattered() : delivery.attempt() != null);
	}

	private void move(Delivery delivery, long nowNanos) {
		Lane lane = this.lanes.get(delivery.context().index());
		long until = delivery.waitsUntil();
		Destination schedule = lane.routes().schedule(delivery, (until != Delivery.NOT_KNOWN) ? until : nowNanos);
		if (schedule != null && !delivery.refetchThen(() -> move(delivery, nowNanos))) {
			lane.settler().interventions().moveAside(delivery, schedule);
		}
	}

}
