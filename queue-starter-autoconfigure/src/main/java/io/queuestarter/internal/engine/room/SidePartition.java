package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.admission.Lane;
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
record SidePartition(Blockers blockers, RefetchSelector selector) implements BacklogStrategy {

	private static final int MAX_CONCURRENT_MOVES = 1_000;

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		boolean isMoving = !range.role().isSchedule() && defragment(range, nowNanos);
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
		return (shouldDrop && this.selector.drop(check, RefetchSelector::isWaitingRetry)) || isMoving;
	}

	/**
	 * The schedule topic for a record, or null if the record stays. The record would come
	 * back at the end of the same partition. So it moves only if that frees the window or
	 * it is not due for a while; otherwise it would be copied in an endless loop.
	 */
	private @Nullable Destination destination(Delivery delivery, boolean isWindowFull, boolean isMostlySettled,
			long nowNanos) {
		if (!delivery.waits().isParked() && delivery.waitsFor() != WaitReason.PAUSE) {
			return null;
		}
		Routes routes = this.blockers.lane(delivery).routes();
		long until = delivery.waits().parkedUntil();
		boolean moveHelps = (until != Delivery.NOT_KNOWN)
				? isWindowFull || Schedule.isFar(TimeUnit.NANOSECONDS.toMillis(until - nowNanos)) : isMostlySettled;
		return (moveHelps && routes.sideTopics().areConfigured())
				? routes.schedule(delivery, (until != Delivery.NOT_KNOWN) ? until : nowNanos) : null;
	}

	@Override
	public void dropIfBehindDropped(Delivery delivery) {
		this.selector.dropIfBehindDropped(delivery);
	}

	/**
	 * Frees the commit metadata if it is nearly full, because waiting and settled records
	 * alternate. Records that are paused or keep failing move through the schedule topic
	 * to the end of the partition. There they have consecutive offsets, which need little
	 * metadata, so they do not move again. A dropped record is fetched first.
	 * @return whether moves are in progress
	 */
	private boolean defragment(PartitionRange range, long nowNanos) {
		if (!range.window().isMetadataNearlyFull()) {
			return false;
		}
		// The lowest offsets are chosen anew each time, because a record may not be
		// fetched before its neighbour.
		List<Delivery> lowest = new ArrayList<>();
		range.ledger().forEachOutstanding((delivery) -> {
			if (lowest.size() < MAX_CONCURRENT_MOVES
					&& (isUnderWay(delivery) || (shouldMove(delivery) && delivery.waits().mayMove(nowNanos)))) {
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
		return delivery.polled().hasRestoreAction() || delivery.waitsFor() == WaitReason.MOVE;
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
				&& (delivery.polled().isDropped() ? delivery.range().dropped().isScattered()
						: delivery.attempt() != null);
	}

	/** Moves a waiting record to the schedule topic, and returns whether it has tried. */
	boolean moveIfPossible(Delivery delivery, long nowNanos) {
		boolean isPossible = !isUnderWay(delivery) && delivery.waits().mayMove(nowNanos)
				&& delivery.context().isServed() && !delivery.waits().isWithFormerOwner();
		if (isPossible) {
			move(delivery, nowNanos);
		}
		return isPossible;
	}

	private void move(Delivery delivery, long nowNanos) {
		Lane lane = this.blockers.lane(delivery);
		long until = delivery.waits().parkedUntil();
		Destination schedule = lane.routes().schedule(delivery, (until != Delivery.NOT_KNOWN) ? until : nowNanos);
		if (schedule != null && !delivery.polled().refetchThen(() -> move(delivery, nowNanos))) {
			lane.settler().interventions().moveAside(delivery, schedule);
		}
	}

}
