package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.deadletter.Destination;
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
 * Frees a partition whose window or memory is nearly full of records that cannot run.
 * They move to another topic, which frees both. If that would break their order, or they
 * are in the side topic already, they go to the {@link Refetcher}. <em>Consumer thread
 * only.</em>
 */
public final class PartitionUnblocker {

	private static final Logger LOGGER = LoggerFactory.getLogger(PartitionUnblocker.class);

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/** After it has made room, more records of the same kind may follow. */
	private static final long BUSY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	/** Records that run sooner than this stay. */
	private static final long SOON_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final List<LaneWatch> lanes;

	private final boolean isOrdered;

	private final RefetchSelector refetchSelector;

	private final CommitMetadataDefragmenter defragmentation;

	private final @Nullable QueuedSurplus surplus;

	private final LogLimit moves;

	private long lookedNanos;

	/** Last time at which records were dropped, or were fetched again to move. */
	private long droppedNanos;

	/**
	 * Creates an unblocker that leaves the surplus of tenants and lanes alone.
	 * @param lanes lanes by index
	 * @param isOrdered whether the queue is ordered
	 * @param refetcher takes records that cannot move
	 * @param moves limits the log lines about moved records
	 * @param nowNanos current time
	 */
	public PartitionUnblocker(List<Lane> lanes, boolean isOrdered, Refetcher refetcher, LogLimit moves, long nowNanos) {
		this(lanes, isOrdered, false, refetcher, moves, null, nowNanos);
	}

	PartitionUnblocker(List<Lane> lanes, boolean isOrdered, boolean readsLetters, Refetcher refetcher, LogLimit moves,
			@Nullable QueuedSurplus surplus, long nowNanos) {
		this.surplus = surplus;
		this.lanes = lanes.stream().map((lane) -> new LaneWatch(lane, nowNanos)).toList();
		this.isOrdered = isOrdered;
		this.refetchSelector = new RefetchSelector(lanes, isOrdered, readsLetters, refetcher);
		this.defragmentation = new CommitMetadataDefragmenter(lanes);
		this.moves = moves;
		this.lookedNanos = nowNanos;
		this.droppedNanos = nowNanos - INTERVAL_NANOS;
	}

	/**
	 * The refetcher, which the consumer must look after.
	 * @return the refetcher
	 */
	public Refetcher refetcher() {
		return this.refetchSelector.refetcher();
	}

	/**
	 * Drops the content of a new record at once if it is behind dropped ones.
	 * @param delivery a record that is about to be submitted
	 */
	public void follow(Delivery delivery) {
		this.refetchSelector.follow(delivery);
	}

	/**
	 * Checks the partitions if a check is due. Nothing changes while an operator has
	 * paused the queue or the partition.
	 * @param ranges partitions to check
	 * @param nowNanos current time
	 */
	public void lookIfDue(Iterable<PartitionRange> ranges, long nowNanos) {
		if (this.surplus != null) {
			this.surplus.lookIfDue(ranges, nowNanos);
		}
		boolean isBusy = nowNanos - this.droppedNanos < INTERVAL_NANOS;
		if (nowNanos - this.lookedNanos < (isBusy ? BUSY_INTERVAL_NANOS : INTERVAL_NANOS)) {
			return;
		}
		this.lookedNanos = nowNanos;
		if (this.lanes.stream().allMatch((watch) -> watch.lane().dispatcher().isPaused())) {
			return;
		}
		for (int lane = 0; lane < this.lanes.size(); lane++) {
			this.lanes.get(lane).look(isIdle(ranges, lane), nowNanos);
		}
		ranges.forEach((range) -> look(range, nowNanos));
	}

	private static boolean isIdle(Iterable<PartitionRange> ranges, int lane) {
		for (PartitionRange range : ranges) {
			if (range.outstanding(lane) > 0) {
				return false;
			}
		}
		return true;
	}

	private void look(PartitionRange range, long nowNanos) {
		if (!this.isOrdered && range.role().kind() == TopicRole.Kind.SIDE && !range.queues().isPaused()
				&& this.defragmentation.look(range, nowNanos)) {
			this.droppedNanos = nowNanos;
		}
		boolean isFull = range.window().isNearlyFull();
		boolean drops = this.refetchSelector.helps(range);
		// A dropped record cannot move, so those that can go first.
		boolean moves = isFull || range.memory().isNearlySpent() || (drops && !this.isOrdered);
		if ((!moves && !drops) || range.queues().isPaused()) {
			return;
		}
		boolean anyRuns = !this.lanes.stream().allMatch((watch) -> watch.lane().isPaused());
		List<Delivery> held = new ArrayList<>();
		range.ledger().forEachOutstanding((delivery) -> {
			// In another topic, nobody would know that a record is a suspect.
			boolean isSuspect = delivery.waitedFor(WaitReason.SUSPECT) && range.suspects().exist();
			if (delivery.context().isServed() && !delivery.isDropped() && !isSuspect && !delivery.awaitsResult()) {
				held.add(delivery);
			}
		});
		Predicate<Delivery> isBlocking = (delivery) -> isBlocking(delivery, isFull, anyRuns, nowNanos);
		if (moves) {
			move(range, held.stream().filter(isBlocking).toList(), isFull, nowNanos);
		}
		if (drops && anyRuns) {
			Predicate<Delivery> isOfSlowLane = (delivery) -> this.surplus != null
					&& this.surplus.isOfSlowLane(delivery, nowNanos);
			for (Delivery delivery : held.stream()
				.filter(isBlocking.or(this.refetchSelector::isFailedLetter)
					.or(this.refetchSelector.surplus(range, held, isOfSlowLane)))
				.toList()) {
				this.droppedNanos = this.refetchSelector.drop(delivery) ? nowNanos : this.droppedNanos;
			}
		}
	}

	private void move(PartitionRange range, List<Delivery> blocking, boolean isFull, long nowNanos) {
		// A few records hold the window, and the others in it are settled.
		boolean isHeldBack = isFull && range.outstanding() <= range.ledger().tracked() / 2;
		int moved = 0;
		for (Delivery delivery : blocking) {
			Destination destination = destination(delivery, isFull, isHeldBack, nowNanos);
			if (destination != null && lane(delivery).settler().interventions().moveAside(delivery, destination)) {
				moved++;
			}
		}
		if (moved > 0) {
			// Moved records would otherwise keep waiting for a slot.
			range.queues().dropEnded();
			this.moves.warn(LOGGER, "Moved {} blocking records out of '{}' because its {} was nearly full", moved,
					range.partition(), isFull ? "window" : "memory");
		}
	}

	private boolean isBlocking(Delivery delivery, boolean isFull, boolean anyRuns, long nowNanos) {
		if (delivery.isWithFormerOwner()) {
			// Its copy would run again, so it is treated like a call of this instance.
			return isFull && delivery.waitsFor() == WaitReason.HANDOVER
					&& nowNanos - delivery.admittedNanos() >= lane(delivery).timeout().toNanos() / 2;
		}
		Attempt attempt = delivery.attempt();
		return switch (delivery.state()) {
			case IN_FLIGHT -> isFull && attempt != null && !attempt.isShared() && attempt.isHalfOver(nowNanos);
			case BACKOFF -> (delivery.waitsUntil() == Delivery.NOT_KNOWN) ? delivery.hasFailed() || anyRuns
					: !delivery.waitedFor(WaitReason.ZONE) && delivery.waitsUntil() - nowNanos >= SOON_NANOS;
			case QUEUED -> delivery.hasFailed()
					|| (this.lanes.size() > 1 && anyRuns && this.lanes.get(delivery.context().index()).isHeldUp());
			default -> false;
		};
	}

	/** Where a blocking record goes, or null if it must stay in its topic. */
	private @Nullable Destination destination(Delivery delivery, boolean isFull, boolean isHeldBack, long nowNanos) {
		Lane lane = lane(delivery);
		Routes routes = lane.routes();
		Attempt attempt = delivery.attempt();
		boolean isSource = !isMoved(delivery.range());
		if (!routes.sideTopics().exist()) {
			boolean mayGiveUp = !lane.settler().ofListener().decidesFailures() && attempt != null
					&& !attempt.circuit().isPaused() && !lane.dispatcher().isPaused()
					&& !(delivery.hasFailed() && delivery.failed().isOnlyRefused());
			return (isSource && mayGiveUp) ? routes.deadLetter(delivery) : null;
		}
		if (this.isOrdered) {
			return null;
		}
		return isSource ? routes.side(delivery) : onward(delivery, isFull, isHeldBack, nowNanos);
	}

	/**
	 * A record leaves its side partition for the schedule topic, and comes back at the
	 * end. That must gain something, or it would go round and round.
	 */
	private @Nullable Destination onward(Delivery delivery, boolean isFull, boolean isHeldBack, long nowNanos) {
		boolean isParked = delivery.state() == DeliveryState.BACKOFF;
		if (!isParked && delivery.waitsFor() != WaitReason.PAUSE) {
			return null;
		}
		long until = isParked ? delivery.waitsUntil() : Delivery.NOT_KNOWN;
		boolean gains = (until != Delivery.NOT_KNOWN)
				? isFull || Schedule.isFar(TimeUnit.NANOSECONDS.toMillis(until - nowNanos)) : isHeldBack;
		return gains ? lane(delivery).routes().schedule(delivery, (until != Delivery.NOT_KNOWN) ? until : nowNanos)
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
