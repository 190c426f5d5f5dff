package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.List;

import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Frees the commit metadata of a side partition in which paused and settled records
 * alternate. The metadata lists the settled offsets above the watermark, so such a
 * pattern fills it and stops the partition.
 * <p>
 * The paused records are moved through the schedule topic to the end of the partition.
 * There they have consecutive offsets, which need little metadata, so they do not move
 * again. A <em>dropped</em> record, whose content was removed from memory, is fetched
 * first. <em>Consumer thread only.</em>
 */
final class CommitMetadataDefragmenter {

	private static final int MAX_CONCURRENT_MOVES = 1_000;

	private final List<Lane> lanes;

	/** The records whose move has not finished. No others are chosen until it has. */
	private final List<Delivery> moving = new ArrayList<>();

	CommitMetadataDefragmenter(List<Lane> lanes) {
		this.lanes = lanes;
	}

	/**
	 * Starts moves if the metadata is nearly full. Returns whether moves are in progress.
	 */
	boolean defragment(PartitionRange range, long nowNanos) {
		this.moving.removeIf((delivery) -> !delivery.isDropped() && delivery.waitsFor() != WaitReason.MOVE);
		if (this.moving.isEmpty() && range.window().isMetadataNearlyFull()) {
			range.ledger().forEachOutstanding((delivery) -> {
				if (this.moving.size() < MAX_CONCURRENT_MOVES && shouldMove(delivery) && delivery.mayMove(nowNanos)) {
					this.moving.add(delivery);
				}
			});
			this.moving.forEach((delivery) -> move(delivery, nowNanos));
		}
		return !this.moving.isEmpty();
	}

	/**
	 * Whether a record is paused and should move. These paused records stay:
	 * <ul>
	 * <li>A record that is in memory and has had no attempt, because its content can be
	 * dropped instead.</li>
	 * <li>A dropped record, unless the dropped offsets are so scattered that the move
	 * would free much metadata.</li>
	 * <li>A record that is being fetched for another action, such as an operator's
	 * command, because the move would replace that action.</li>
	 * </ul>
	 */
	private static boolean shouldMove(Delivery delivery) {
		WaitReason reason = delivery.waitsFor();
		return (reason == WaitReason.OUTAGE || reason == WaitReason.PAUSE) && delivery.context().isServed()
				&& !delivery.hasRestoreAction()
				&& (delivery.isDropped() ? delivery.range().dropped().isScattered() : delivery.attempt() != null);
	}

	private void move(Delivery delivery, long nowNanos) {
		Lane lane = this.lanes.get(delivery.context().index());
		Destination schedule = lane.routes().schedule(delivery, nowNanos);
		if (schedule != null && !delivery.refetchThen(() -> move(delivery, nowNanos))) {
			lane.settler().interventions().moveAside(delivery, schedule);
		}
	}

}
