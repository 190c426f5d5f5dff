package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.admission.SurplusPolicy.Assessment;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Finds the slow lanes whose records fill the window or memory of a partition while
 * another lane has free slots. Lanes share their partitions, so the other lane's records
 * could not be read. The slow lane's records are then <em>surplus</em>, and move to the
 * side topic. This class compares the lanes at most every 50 ms, and the
 * {@link SurplusPolicy} decides for each record.
 * <p>
 * The default lane has a stricter rule, so that a backlog of production is not copied for
 * the sake of a rare test record. Its records move only for a lane that has had a record
 * in the last 30 seconds. That lane must also be over four times as quick, or have at
 * least 2% of the default lane's traffic. <em>Thread-safe.</em>
 */
public final class SlowLanes {

	/** A lane without a record for this time is idle. */
	private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(30);

	private final List<State> lanes;

	private final int defaultLane;

	private final SurplusPolicy policy;

	/** Volatile; written under this object's lock. */
	private volatile long lastComparisonNanos;

	public SlowLanes(List<Lane> lanes, int defaultLane, TimeSource time) {
		long now = time.nanoTime();
		this.lanes = lanes.stream().map((lane) -> new State(new LaneLoad(lane, now), now)).toList();
		this.defaultLane = defaultLane;
		this.policy = new SurplusPolicy(time);
		this.lastComparisonNanos = now;
	}

	/** Notes that the lane of a record is active. */
	void polled(Delivery delivery) {
		if (this.lanes.size() > 1) {
			this.lanes.get(delivery.context().index()).polledNanos = delivery.polled().admittedNanos();
		}
	}

	public boolean delaysOthers(int lane) {
		return this.lanes.get(lane).assessment.delaysOthers();
	}

	/**
	 * Whether a record should move to the side topic, because its lane delays other
	 * lanes. Call it on the thread of its consumer.
	 */
	public boolean isSurplus(Delivery delivery, long nowNanos) {
		State lane = this.lanes.get(delivery.context().index());
		Assessment assessment = lane.assessment;
		return this.policy.isSurplus(lane, assessment, delivery,
				assessment.delaysOthers() && delivery.range().window().isSoonFull(), false, nowNanos);
	}

	public void compareIfDue(long nowNanos) {
		if (this.lanes.size() > 1 && nowNanos - this.lastComparisonNanos >= SurplusPolicy.COMPARE_NANOS) {
			compare(nowNanos);
		}
	}

	private synchronized void compare(long nowNanos) {
		this.lastComparisonNanos = nowNanos;
		this.policy.forgetOldMoves(nowNanos);
		this.lanes.forEach((lane) -> lane.load.sample(nowNanos));
		for (int index = 0; index < this.lanes.size(); index++) {
			this.lanes.get(index).assessment = assess(this.lanes.get(index), index == this.defaultLane, nowNanos);
		}
	}

	/**
	 * Compares a lane with the others. A lane is slow if its calls take 100 ms or more,
	 * or if it has over a second of work. For a slow lane, the result says:
	 * <ul>
	 * <li>{@code hasTooMany}: always false, because only tenants have a maximum of
	 * records.</li>
	 * <li>{@code delaysOthers}: the lane is large, and a lane that it may delay had free
	 * slots in the last second. Its records move once window or memory are nearly
	 * full.</li>
	 * <li>{@code followsMoved}: it has just moved records and more are waiting, so its
	 * new records move, too.</li>
	 * <li>{@code isQuick}: a much slower lane has a backlog. This lane's records stay
	 * until they have added too much lag.</li>
	 * <li>{@code isBehind}: more of its records wait than run.</li>
	 * <li>{@code hasThirdParty}: another lane is active besides those slower lanes, so
	 * less added lag is tolerated.</li>
	 * </ul>
	 */
	private Assessment assess(State lane, boolean isDefault, long nowNanos) {
		LaneLoad load = lane.load;
		if (!load.isSlow(nowNanos)) {
			return Assessment.HARMLESS;
		}
		List<State> others = this.lanes.stream().filter((other) -> other != lane).toList();
		List<State> active = others.stream().filter((other) -> nowNanos - other.polledNanos < RECENT_NANOS).toList();
		// A lane may only seem idle, because its records lie unread behind those of the
		// slow lane. So idle lanes count as delayed if no other lane is active, unless
		// the slow lane is the default lane.
		List<State> delayed = isDefault
				? active.stream().filter((other) -> !other.load.isNegligibleBeside(load)).toList()
				: active.isEmpty() ? others : active;
		boolean isLarge = load.isBehind()
				|| others.stream().allMatch((other) -> this.policy.isMoving(other) || other.load.size() <= load.size());
		List<State> slower = others.stream()
			.filter((other) -> (this.policy.isMoving(other) || other.load.waiting() > 0)
					&& load.isQuickerThan(other.load))
			.toList();
		boolean delaysOthers = isLarge && delayed.stream().anyMatch((other) -> other.load.hadFreeSlots(nowNanos));
		boolean followsMoved = this.policy.isMoving(lane) && load.waiting() > 0 && !delayed.isEmpty();
		boolean isQuick = !slower.isEmpty();
		boolean hasThirdParty = !slower.containsAll(active);
		return new Assessment(false, delaysOthers, followsMoved, isQuick, load.isBehind(), hasThirdParty);
	}

	/** One lane. All consumer threads write its volatile fields; staleness is fine. */
	private static final class State {

		/** Guarded by the lock of the enclosing object. */
		private final LaneLoad load;

		private volatile Assessment assessment = Assessment.HARMLESS;

		private volatile long polledNanos;

		State(LaneLoad load, long nowNanos) {
			this.load = load;
			this.polledNanos = nowNanos - RECENT_NANOS;
		}

	}

}
