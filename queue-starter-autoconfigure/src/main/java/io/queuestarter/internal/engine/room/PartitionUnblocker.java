package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Refetcher;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * Keeps a partition readable when its window or memory is nearly full of
 * <em>blocking</em> records, such as records in a long retry delay or in an outage pause.
 * These records move to another topic, which frees both window and memory.
 * <p>
 * The records of an ordered queue cannot move to the side topic, and those of a side
 * partition move only rarely, to the schedule topic. They are <em>dropped</em> instead:
 * the {@link Refetcher} removes their content from memory, and fetches it again when they
 * are about to run. <em>Consumer thread only.</em>
 */
public final class PartitionUnblocker {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionUnblocker.class);

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/**
	 * The interval after records were dropped, because more blocking records may follow.
	 */
	private static final long BUSY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	/** A parked record that is due within this time does not count as blocking. */
	private static final long SOON_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final List<LaneWatch> lanes;

	private final boolean isOrdered;

	private final @Nullable OrderedBacklogs ordered;

	private final RefetchSelector refetchSelector;

	private final CommitMetadataDefragmenter defragmenter;

	/** Moves the records of tenants and lanes that delay others. */
	private final @Nullable QueuedSurplus surplus;

	private final LogLimit moveLogLimit;

	private long lastCheckNanos;

	/** Last time at which records were dropped, or were fetched again to move. */
	private long droppedNanos;

	/**
	 * Creates an unblocker that does not move the records of large tenants or slow lanes.
	 */
	public PartitionUnblocker(List<Lane> lanes, boolean isOrdered, Refetcher refetcher, LogLimit moveLogLimit,
			long nowNanos) {
		this(lanes, isOrdered ? new OrderedBacklogs(lanes, false, refetcher, () -> true, nowNanos) : null, false,
				refetcher, moveLogLimit, null, nowNanos);
	}

	/**
	 * Creates the unblocker of one consumer.
	 * @param ordered {@code null} unless the queue is ordered
	 */
	public PartitionUnblocker(List<Lane> lanes, @Nullable OrderedBacklogs ordered, boolean readsLetters,
			Refetcher refetcher, LogLimit moveLogLimit, @Nullable QueuedSurplus surplus, long nowNanos) {
		this.surplus = surplus;
		this.lanes = lanes.stream().map((lane) -> new LaneWatch(lane, nowNanos)).toList();
		this.ordered = ordered;
		this.isOrdered = ordered != null;
		this.refetchSelector = new RefetchSelector(lanes, this.isOrdered, readsLetters, refetcher);
		this.defragmenter = new CommitMetadataDefragmenter(lanes);
		this.moveLogLimit = moveLogLimit;
		this.lastCheckNanos = nowNanos;
		this.droppedNanos = nowNanos - INTERVAL_NANOS;
	}

	/** The refetcher, which the consumer must poll and close. */
	public Refetcher refetcher() {
		return this.refetchSelector.refetcher();
	}

	/**
	 * Drops the content of a record that is about to be submitted, if it will run after
	 * records that are dropped already.
	 */
	public void dropIfBehindDropped(Delivery delivery) {
		this.refetchSelector.dropIfBehindDropped(delivery);
	}

	/**
	 * Checks the partitions if a check is due. Nothing changes while an operator has
	 * paused the queue or the partition.
	 */
	public void unblockIfDue(Iterable<PartitionRange> ranges, long nowNanos) {
		if (this.surplus != null) {
			this.surplus.moveSurplusIfDue(ranges, nowNanos);
		}
		if (this.ordered != null) {
			this.ordered.makeRoomIfDue(ranges, nowNanos);
		}
		boolean isBusy = nowNanos - this.droppedNanos < INTERVAL_NANOS;
		if (nowNanos - this.lastCheckNanos < (isBusy ? BUSY_INTERVAL_NANOS : INTERVAL_NANOS)) {
			return;
		}
		this.lastCheckNanos = nowNanos;
		if (this.lanes.stream().allMatch((watch) -> watch.lane().dispatcher().isPaused())) {
			return;
		}
		for (int lane = 0; lane < this.lanes.size(); lane++) {
			this.lanes.get(lane).update(isIdle(ranges, lane), nowNanos);
		}
		ranges.forEach((range) -> unblock(range, nowNanos));
	}

	private static boolean isIdle(Iterable<PartitionRange> ranges, int lane) {
		for (PartitionRange range : ranges) {
			if (range.outstanding(lane) > 0) {
				return false;
			}
		}
		return true;
	}

	private void unblock(PartitionRange range, long nowNanos) {
		if (!this.isOrdered && range.role().kind() == TopicRole.Kind.SIDE && !range.queues().isPaused()
				&& this.defragmenter.defragment(range, nowNanos)) {
			this.droppedNanos = nowNanos;
		}
		boolean isWindowFull = range.window().isNearlyFull();
		boolean shouldDrop = this.refetchSelector.wouldDroppingHelp(range);
		// A dropped record cannot move, so moves are tried before anything is dropped.
		boolean shouldMove = isWindowFull || range.memory().isNearlySpent() || (shouldDrop && !this.isOrdered);
		if ((!shouldMove && !shouldDrop) || range.queues().isPaused()) {
			return;
		}
		boolean anyLaneRuns = !this.lanes.stream().allMatch((watch) -> watch.lane().isPaused());
		List<Delivery> candidates = new ArrayList<>();
		range.ledger().forEachOutstanding((delivery) -> {
			// A record that is suspected of a crash must stay, because its copy would
			// not be a suspect.
			boolean isSuspect = delivery.waitedFor(WaitReason.SUSPECT) && range.suspects().exist();
			if (delivery.context().isServed() && !delivery.isDropped() && !isSuspect && !delivery.awaitsResult()) {
				candidates.add(delivery);
			}
		});
		Predicate<Delivery> isBlocking = (delivery) -> isBlocking(delivery, isWindowFull, anyLaneRuns, nowNanos);
		if (shouldMove) {
			move(range, candidates.stream().filter(isBlocking).toList(), isWindowFull, nowNanos);
		}
		if (shouldDrop) {
			// Retries make room also in an outage pause, which a record behind them may
			// end.
			Predicate<Delivery> isDroppable = RefetchSelector::isWaitingRetry;
			if (anyLaneRuns) {
				Predicate<Delivery> isOfSlowLane = (delivery) -> this.surplus != null
						&& this.surplus.isOfSlowLane(delivery, nowNanos);
				isDroppable = isDroppable.or(isBlocking)
					.or(this.refetchSelector::isFailedLetter)
					.or(this.refetchSelector.surplus(range, candidates, isOfSlowLane));
			}
			for (Delivery delivery : candidates.stream().filter(isDroppable).toList()) {
				this.droppedNanos = this.refetchSelector.drop(delivery) ? nowNanos : this.droppedNanos;
			}
		}
	}

	private void move(PartitionRange range, List<Delivery> blocking, boolean isWindowFull, long nowNanos) {
		// Whether the window is full although at least half of its records are settled.
		boolean isMostlySettled = isWindowFull && range.outstanding() <= range.ledger().tracked() / 2;
		int moved = 0;
		for (Delivery delivery : blocking) {
			Destination destination = destination(delivery, isWindowFull, isMostlySettled, nowNanos);
			if (destination != null && lane(delivery).settler().interventions().moveAside(delivery, destination)) {
				moved++;
			}
		}
		if (moved > 0) {
			// Moved records would otherwise keep waiting for a slot.
			range.queues().dropEnded();
			this.moveLogLimit.warn(LOGGER, "Moved {} blocking records out of '{}' because its {} was nearly full",
					moved, range.partition(), isWindowFull ? "window" : "memory");
		}
	}

	/**
	 * Whether a record is unlikely to be settled soon. That depends on its state:
	 * <ul>
	 * <li>A running record blocks a nearly full window once half of its timeout is over.
	 * A record in a batch does not, because another record may be the slow one.</li>
	 * <li>A parked record with a due time blocks if that is a second or more away, unless
	 * it waits for another zone to process it. After an outage, it blocks a nearly full
	 * window however soon it is due, because it will probably fail again.</li>
	 * <li>A parked record without a due time, as in a pause, blocks if it has failed or
	 * any lane can run.</li>
	 * <li>A record that waits for a slot blocks if it has failed, or if its lane makes no
	 * progress and is one of several that are not all paused.</li>
	 * </ul>
	 * @param anyLaneRuns whether any lane is not paused, so that reading further is of
	 * use
	 */
	private boolean isBlocking(Delivery delivery, boolean isWindowFull, boolean anyLaneRuns, long nowNanos) {
		if (delivery.isWithFormerOwner()) {
			// The former owner may still run the record, and a copy would run it again.
			// So it gets half of its timeout, like a call of this instance.
			return isWindowFull && delivery.waitsFor() == WaitReason.HANDOVER
					&& nowNanos - delivery.admittedNanos() >= lane(delivery).timeout().toNanos() / 2;
		}
		Attempt attempt = delivery.attempt();
		return switch (delivery.state()) {
			case IN_FLIGHT ->
				isWindowFull && attempt != null && !attempt.isInSharedCall() && attempt.isHalfOver(nowNanos);
			case WAITING ->
				(isWindowFull && mayMoveAfterOutage(delivery)) || waitsLong(delivery, anyLaneRuns, nowNanos);
			case QUEUED -> delivery.hasFailed()
					|| (this.lanes.size() > 1 && anyLaneRuns && this.lanes.get(delivery.context().index()).isStalled());
			default -> false;
		};
	}

	private boolean waitsLong(Delivery delivery, boolean anyLaneRuns, long nowNanos) {
		// The inbox usually answers long before a move would end.
		if (delivery.waitedFor(WaitReason.INBOX)
				&& nowNanos - delivery.admittedNanos() < lane(delivery).timeout().toNanos()) {
			return false;
		}
		// After a pause, it takes a moment to queue thousands of records again.
		if (delivery.waitedFor(WaitReason.OUTAGE) && !this.lanes.get(delivery.context().index()).hasOutagePause()) {
			return false;
		}
		return (delivery.waitsUntil() == Delivery.NOT_KNOWN) ? delivery.hasFailed() || anyLaneRuns
				: !delivery.waitedFor(WaitReason.ZONE) && delivery.waitsUntil() - nowNanos >= SOON_NANOS;
	}

	/** Whether a record has met an outage, and can wait in the side topic instead. */
	private boolean mayMoveAfterOutage(Delivery delivery) {
		return delivery.hasFailed() && delivery.failedAttempts().hasOutage() && !this.isOrdered
				&& !isMoved(delivery.range()) && lane(delivery).routes().sideTopics().areConfigured();
	}

	/** Where a blocking record goes, or null if it must stay in its topic. */
	private @Nullable Destination destination(Delivery delivery, boolean isWindowFull, boolean isMostlySettled,
			long nowNanos) {
		Lane lane = lane(delivery);
		Routes routes = lane.routes();
		Attempt attempt = delivery.attempt();
		boolean isSource = !isMoved(delivery.range());
		// Without a side topic, only a dead letter can free the partition. A record that
		// is not at fault is spared: it has had no attempt, is paused, or was only
		// refused by a busy service. So is a record whose listener's error handler
		// decides about failures, and one that holds its key.
		if (!routes.sideTopics().areConfigured()) {
			boolean mayDeadLetter = !lane.settler().listenerDecisions().decidesFailures()
					&& !lane.settler().holding().applies() && attempt != null && !attempt.outagePause().isPaused()
					&& !lane.dispatcher().isPaused()
					&& !(delivery.hasFailed() && delivery.failedAttempts().isOnlyRefused());
			return (isSource && mayDeadLetter) ? routes.deadLetter(delivery) : null;
		}
		if (this.isOrdered) {
			return null;
		}
		return isSource ? routes.side(delivery)
				: destinationFromSideTopic(delivery, isWindowFull, isMostlySettled, nowNanos);
	}

	/**
	 * The schedule topic for a record of a side partition, or null if the record stays.
	 * The record would come back at the end of the same partition. So it moves only if
	 * that frees the window or it is not due for a while; otherwise it would be copied in
	 * an endless loop.
	 */
	private @Nullable Destination destinationFromSideTopic(Delivery delivery, boolean isWindowFull,
			boolean isMostlySettled, long nowNanos) {
		boolean isParked = delivery.state() == DeliveryState.WAITING;
		if (!isParked && delivery.waitsFor() != WaitReason.PAUSE) {
			return null;
		}
		long until = isParked ? delivery.waitsUntil() : Delivery.NOT_KNOWN;
		boolean moveHelps = (until != Delivery.NOT_KNOWN)
				? isWindowFull || Schedule.isFar(TimeUnit.NANOSECONDS.toMillis(until - nowNanos)) : isMostlySettled;
		return moveHelps ? lane(delivery).routes().schedule(delivery, (until != Delivery.NOT_KNOWN) ? until : nowNanos)
				: null;
	}

	private Lane lane(Delivery delivery) {
		return this.lanes.get(delivery.context().index()).lane();
	}

	/** Whether the records of a partition have left their source topic already. */
	static boolean isMoved(PartitionRange range) {
		return range.role().kind() != TopicRole.Kind.SOURCE;
	}

}
