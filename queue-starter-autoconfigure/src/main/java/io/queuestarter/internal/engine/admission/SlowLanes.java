package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Finds the lanes whose records fill window or memory, while another lane has free slots.
 * <em>Thread-safe.</em>
 */
final class SlowLanes {

	private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/** A lane without a record for this time is idle. */
	private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(30);

	/** A lane counts as moving for this time after its last surplus. */
	private static final long MOVING_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final List<State> lanes;

	private final int defaultLane;

	private final QuickTenantBacklog quick;

	/** Volatile; written under this object's lock. */
	private volatile long lookedNanos;

	SlowLanes(List<Lane> lanes, int defaultLane, TimeSource time) {
		long now = time.nanoTime();
		this.lanes = lanes.stream().map((lane) -> new State(new LaneLoad(lane, now), now)).toList();
		this.defaultLane = defaultLane;
		this.quick = new QuickTenantBacklog(time);
		this.lookedNanos = now;
	}

	/** Notes that the lane of a record is active. */
	void polled(Delivery delivery) {
		if (this.lanes.size() > 1) {
			this.lanes.get(delivery.context().index()).polledNanos = delivery.admittedNanos();
		}
	}

	boolean delaysOthers(int lane) {
		return this.lanes.get(lane).judgement.delaysOthers;
	}

	/** Whether a record should make room. Call it on the thread of its consumer. */
	boolean isSurplus(Delivery delivery, long nowNanos) {
		State lane = this.lanes.get(delivery.context().index());
		Judgement judgement = lane.judgement;
		boolean isSurplus = ((judgement.followsMoved && !delivery.range().ranges().isFreshFirst())
				|| (judgement.delaysOthers && delivery.range().window().isTight()))
				&& !(judgement.isQuick
						&& this.quick.stays(lane, delivery, judgement.isBehind, judgement.hasThirdParty, nowNanos));
		if (isSurplus) {
			lane.movedNanos = nowNanos;
		}
		return isSurplus;
	}

	void lookIfDue(long nowNanos) {
		if (this.lanes.size() > 1 && nowNanos - this.lookedNanos >= INTERVAL_NANOS) {
			look(nowNanos);
		}
	}

	private synchronized void look(long nowNanos) {
		this.lookedNanos = nowNanos;
		this.lanes.forEach((lane) -> lane.load.sample(nowNanos));
		for (int index = 0; index < this.lanes.size(); index++) {
			this.lanes.get(index).judgement = selector(this.lanes.get(index), index == this.defaultLane, nowNanos);
		}
	}

	private Judgement selector(State lane, boolean isDefault, long nowNanos) {
		LaneLoad load = lane.load;
		if (!load.isSlow(nowNanos)) {
			return Judgement.HARMLESS;
		}
		List<State> others = this.lanes.stream().filter((other) -> other != lane).toList();
		List<State> active = others.stream().filter((other) -> nowNanos - other.polledNanos < RECENT_NANOS).toList();
		// Records of an idle lane may lie behind a flood. Only the default lane ignores
		// that.
		List<State> delayed = isDefault
				? active.stream().filter((other) -> !other.load.isNegligibleBeside(load)).toList()
				: active.isEmpty() ? others : active;
		boolean isLarge = load.isBehind()
				|| others.stream().allMatch((other) -> other.isMoving(nowNanos) || other.load.size() <= load.size());
		List<State> slower = others.stream()
			.filter((other) -> (other.isMoving(nowNanos) || other.load.waiting() > 0) && load.isQuickerThan(other.load))
			.toList();
		return new Judgement(isLarge && delayed.stream().anyMatch((other) -> other.load.hasRoom(nowNanos)),
				lane.isMoving(nowNanos) && load.waiting() > 0 && !delayed.isEmpty(), !slower.isEmpty(), load.isBehind(),
				!slower.containsAll(active));
	}

	/**
	 * How a lane compares with the others.
	 *
	 * @param delaysOthers whether it must make room once that is short
	 * @param followsMoved whether its new records follow those that still wait after a
	 * move
	 * @param isQuick whether an overloaded lane is much slower
	 * @param isBehind whether more of its records wait than run
	 * @param hasThirdParty whether a further lane is active
	 */
	private record Judgement(boolean delaysOthers, boolean followsMoved, boolean isQuick, boolean isBehind,
			boolean hasThirdParty) {

		static final Judgement HARMLESS = new Judgement(false, false, false, false, false);

	}

	/** One lane. All consumer threads write its volatile fields; staleness is fine. */
	private static final class State {

		/** Guarded by the lock of the enclosing object. */
		private final LaneLoad load;

		private volatile Judgement judgement = Judgement.HARMLESS;

		private volatile long polledNanos;

		private volatile long movedNanos;

		State(LaneLoad load, long nowNanos) {
			this.load = load;
			this.polledNanos = nowNanos - RECENT_NANOS;
			this.movedNanos = nowNanos - MOVING_NANOS;
		}

		boolean isMoving(long nowNanos) {
			return nowNanos - this.movedNanos < MOVING_NANOS;
		}

	}

}
