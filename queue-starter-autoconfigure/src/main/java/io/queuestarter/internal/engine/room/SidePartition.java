package io.queuestarter.internal.engine.room;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * The strategy of an unordered side or schedule partition, whose records have moved aside
 * already. They move on only rarely, to the schedule topic, and are dropped otherwise.
 * <em>Consumer thread only.</em>
 */
record SidePartition(Blockers blockers, RefetchSelector selector,
		CommitMetadataDefragmenter defragmenter) implements BacklogStrategy {

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		boolean isMoving = !range.role().isSchedule() && this.defragmenter.defragment(range, nowNanos);
		boolean shouldDrop = RefetchSelector.wouldDroppingHelp(range, true);
		if (!shouldDrop && !range.window().isNearlyFull()) {
			return isMoving;
		}
		Blockers.Check check = this.blockers.check(range, nowNanos);
		// Whether the window is full although at least half of its records are settled.
		boolean isMostlySettled = check.isWindowFull() && range.outstanding() <= range.ledger().tracked() / 2;
		// A dropped record cannot move, so moves are tried before anything is dropped.
		this.blockers.move(check, (delivery) -> this.blockers.isBlocking(delivery, check),
				(delivery) -> destination(delivery, check.isWindowFull(), isMostlySettled, nowNanos));
		return (shouldDrop && this.selector.drop(check)) || isMoving;
	}

	/**
	 * The schedule topic for a record, or null if the record stays. The record would come
	 * back at the end of the same partition. So it moves only if that frees the window or
	 * it is not due for a while; otherwise it would be copied in an endless loop.
	 */
	private @Nullable Destination destination(Delivery delivery, boolean isWindowFull, boolean isMostlySettled,
			long nowNanos) {
		boolean isParked = delivery.state() == DeliveryState.WAITING;
		if (!isParked && delivery.waitsFor() != WaitReason.PAUSE) {
			return null;
		}
		Routes routes = this.blockers.lane(delivery).routes();
		long until = isParked ? delivery.waitsUntil() : Delivery.NOT_KNOWN;
		boolean moveHelps = (until != Delivery.NOT_KNOWN)
				? isWindowFull || Schedule.isFar(TimeUnit.NANOSECONDS.toMillis(until - nowNanos)) : isMostlySettled;
		return (moveHelps && routes.sideTopics().areConfigured())
				? routes.schedule(delivery, (until != Delivery.NOT_KNOWN) ? until : nowNanos) : null;
	}

	@Override
	public void dropIfBehindDropped(Delivery delivery) {
		this.selector.dropIfBehindDropped(delivery);
	}

}
