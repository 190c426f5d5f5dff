package io.queuestarter.internal.engine.room;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Finds the <em>blocking</em> records of nearly full partitions, such as records in a
 * long retry delay or in an outage pause, and moves them to another topic. That frees
 * both window and memory. <em>Consumer thread only.</em>
 */
final class Blockers {

	private static final Logger LOGGER = LoggerFactory.getLogger(Blockers.class);

	/** A parked record that is due within this time does not count as blocking. */
	private static final long SOON_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final List<LaneWatch> lanes;

	private final LogLimit moveLogLimit;

	Blockers(List<Lane> lanes, LogLimit moveLogLimit, long nowNanos) {
		this.lanes = lanes.stream().map((lane) -> new LaneWatch(lane, nowNanos)).toList();
		this.moveLogLimit = moveLogLimit;
	}

	/** Notes which lanes make progress. */
	void watchLanes(Iterable<PartitionRange> ranges, long nowNanos) {
		for (int lane = 0; lane < this.lanes.size(); lane++) {
			this.lanes.get(lane).update(isIdle(ranges, lane), nowNanos);
		}
	}

	private static boolean isIdle(Iterable<PartitionRange> ranges, int lane) {
		for (PartitionRange range : ranges) {
			if (range.outstanding(lane) > 0) {
				return false;
			}
		}
		return true;
	}

	/** Looks at a range that needs room. */
	Check check(PartitionRange range, long nowNanos) {
		List<Delivery> candidates = new ArrayList<>();
		range.ledger().forEachOutstanding((delivery) -> {
			// A record that is suspected of a crash must stay, because its copy would
			// not be a suspect.
			boolean isSuspect = delivery.waits().waitedFor(WaitReason.SUSPECT) && range.suspects().exist();
			if (delivery.context().isServed() && !delivery.polled().isDropped() && !isSuspect
					&& !delivery.waits().awaitsResult()) {
				candidates.add(delivery);
			}
		});
		return new Check(range, candidates, range.window().isNearlyFull(),
				!this.lanes.stream().allMatch((watch) -> watch.lane().isPaused()), nowNanos);
	}

	/**
	 * Moves records out of their partition.
	 * @param destinations returns where a record goes, or null if it must stay
	 */
	void move(Check check, Predicate<Delivery> shouldMove, Function<Delivery, @Nullable Destination> destinations) {
		int moved = 0;
		for (Delivery delivery : check.candidates().stream().filter(shouldMove).toList()) {
			Destination destination = destinations.apply(delivery);
			if (destination != null && lane(delivery).settler().interventions().moveAside(delivery, destination)) {
				moved++;
			}
		}
		if (moved > 0) {
			// Moved records would otherwise keep waiting for a slot.
			check.range().queues().dropEnded();
			this.moveLogLimit.warn(LOGGER, "Moved {} blocking records out of '{}' because its {} was nearly full",
					moved, check.range().partition(), check.isWindowFull() ? "window" : "memory");
		}
	}

	/**
	 * Whether a record is unlikely to be settled soon. That depends on its state:
	 * <ul>
	 * <li>A running record blocks a nearly full window once half of its timeout is over.
	 * A record in a batch does not, because another record may be the slow one.</li>
	 * <li>A parked record with a due time blocks if that is a second or more away, unless
	 * it waits for another zone to process it.</li>
	 * <li>A parked record without a due time, as in a pause, blocks if it has failed or
	 * any lane can run. That of a paused tenant must also be {@linkplain Lane#isInTheWay
	 * in the way}.</li>
	 * <li>A record that waits for a slot blocks if it has failed, or if its lane makes no
	 * progress while another lane does, or is idle.</li>
	 * </ul>
	 */
	boolean isBlocking(Delivery delivery, Check check) {
		long nowNanos = check.nowNanos();
		if (delivery.waits().isWithFormerOwner()) {
			// The former owner may still run the record, and a copy would run it again.
			// So it gets half of its timeout, like a call of this instance.
			return check.isWindowFull() && delivery.waitsFor() == WaitReason.HANDOVER
					&& nowNanos - delivery.polled().admittedNanos() >= lane(delivery).timeout().toNanos() / 2;
		}
		Attempt attempt = delivery.attempt();
		if (delivery.waits().isParked()) {
			return waitsLong(delivery, check.anyLaneRuns(), nowNanos);
		}
		return switch (delivery.state()) {
			case IN_FLIGHT -> check.isWindowFull() && attempt != null && !attempt.isInSharedCall()
					&& attempt.clock().isHalfOver(nowNanos);
			case QUEUED -> delivery.hasFailed() || (this.lanes.get(delivery.context().index()).isStalled()
					&& !this.lanes.stream().allMatch(LaneWatch::isStalled));
			default -> false;
		};
	}

	private boolean waitsLong(Delivery delivery, boolean anyLaneRuns, long nowNanos) {
		// The inbox usually answers long before a move would end.
		if (delivery.waits().isParkedFor(WaitReason.INBOX)
				&& nowNanos - delivery.polled().admittedNanos() < lane(delivery).timeout().toNanos()) {
			return false;
		}
		if (delivery.waits().isParkedFor(WaitReason.OUTAGE) && delivery.range().role().allowsSkipping()
				&& lane(delivery).movesPausedTenants() && !delivery.hasFailed()) {
			return anyLaneRuns && lane(delivery).isInTheWay(delivery);
		}
		long until = delivery.waits().parkedUntil();
		return (until == Delivery.NOT_KNOWN) ? delivery.hasFailed() || anyLaneRuns
				: !delivery.waits().waitedFor(WaitReason.ZONE) && until - nowNanos >= SOON_NANOS;
	}

	/**
	 * Without a side topic, only a dead letter can free a source partition. A record that
	 * is not at fault is spared: it has had no attempt, is paused, or was only refused by
	 * a busy service. So is a record whose listener's error handler decides about
	 * failures, and one that holds its key.
	 * @return the dead-letter topic, or null if the record stays
	 */
	@Nullable Destination lastResort(Delivery delivery) {
		Lane lane = lane(delivery);
		Attempt attempt = delivery.attempt();
		boolean mayDeadLetter = !lane.routes().sideTopics().areConfigured() && delivery.range().role().allowsSkipping()
				&& !lane.settler().listenerDecisions().decidesFailures() && !lane.settler().holding().applies()
				&& attempt != null && !attempt.outagePause().isPaused() && !lane.dispatcher().isPaused()
				&& !(delivery.hasFailed() && delivery.failedAttempts().isOnlyRefused());
		return mayDeadLetter ? lane.routes().deadLetter(delivery) : null;
	}

	Lane lane(Delivery delivery) {
		return this.lanes.get(delivery.context().index()).lane();
	}

	/**
	 * A range at one moment.
	 *
	 * @param candidates the records that could move or be dropped
	 * @param isWindowFull whether its window is nearly full
	 * @param anyLaneRuns whether any lane is not paused, so that reading further is of
	 * use
	 */
	record Check(PartitionRange range, List<Delivery> candidates, boolean isWindowFull, boolean anyLaneRuns,
			long nowNanos) {
	}

}
