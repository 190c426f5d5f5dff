package io.queuestarter.internal.engine.admission;

import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.SlotUsage;

/**
 * Samples how busy a lane is and how long its calls take. {@link SlowLanes} compares
 * these samples to find a lane whose records should move to the side topic. <em>Not
 * thread-safe.</em>
 */
final class LaneLoad {

	/**
	 * A lane does not count as slow for this time after it becomes active, because its
	 * first calls open connections. Also the time for which free slots and activity are
	 * remembered.
	 */
	private static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * Calls of this duration count as slow. Quicker calls free the memory about as soon
	 * as a move would.
	 */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/**
	 * A lane's traffic is negligible if another lane starts over this many times as many
	 * records.
	 */
	private static final int NEGLIGIBLE_RATIO = 50;

	private final Lane lane;

	private final SlotUsage usage;

	private long started;

	private int waiting;

	/** Last time at which the lane had free slots, and no record for them. */
	private long lastFreeSlotNanos;

	/**
	 * Last time at which the lane was paused, or had been without records for a second.
	 */
	private long idleNanos;

	/** Last time at which the lane had waiting or running records. */
	private long busyNanos;

	LaneLoad(Lane lane, long nowNanos) {
		this.lane = lane;
		this.usage = new SlotUsage(nowNanos);
		this.idleNanos = nowNanos;
		this.busyNanos = nowNanos - NEW_NANOS;
		this.lastFreeSlotNanos = nowNanos;
	}

	void sample(long nowNanos) {
		Dispatcher<?> dispatcher = this.lane.dispatcher();
		int inFlight = dispatcher.inFlight();
		long before = this.started;
		this.busyNanos = (unfinished() > 0) ? nowNanos : this.busyNanos;
		this.idleNanos = (nowNanos - this.busyNanos >= NEW_NANOS || this.lane.isPaused()) ? nowNanos : this.idleNanos;
		this.started = Math.max(before, this.lane.settler().handledCount() + inFlight);
		this.usage.update(inFlight, this.started - before, nowNanos);
		this.waiting = dispatcher.waiting() + dispatcher.waitingForKey();
		if (dispatcher.waiting() == 0 && inFlight < dispatcher.limit() && !this.lane.isPaused()) {
			this.lastFreeSlotNanos = nowNanos;
		}
	}

	int waiting() {
		return this.waiting;
	}

	/**
	 * Number of waiting and running records. The running records are averaged, because
	 * slow calls often end together.
	 */
	double size() {
		return this.waiting + this.usage.slots();
	}

	private int unfinished() {
		return this.waiting + this.usage.inFlight();
	}

	/**
	 * Whether the lane had free slots, and no record for them, within the last second.
	 */
	boolean hadFreeSlots(long nowNanos) {
		return nowNanos - this.lastFreeSlotNanos < NEW_NANOS;
	}

	/** Whether more of the lane's records wait than run. */
	boolean isBehind() {
		return this.waiting > this.usage.inFlight();
	}

	/**
	 * Whether the lane's calls are slow, or its waiting and running records are more than
	 * a second of work.
	 */
	boolean isSlow(long nowNanos) {
		return nowNanos - this.idleNanos >= NEW_NANOS
				&& (this.usage.callTime().recentNanos() >= SLOW_NANOS || unfinished() > this.usage.perSecond());
	}

	boolean isQuickerThan(LaneLoad other) {
		return this.usage.callTime().isQuickerThan(other.usage.callTime());
	}

	/**
	 * Whether this lane has less than a fiftieth of the traffic of another lane, and its
	 * calls are not much quicker. The backlog of the default lane does not move for such
	 * a lane.
	 */
	boolean isNegligibleBeside(LaneLoad other) {
		return this.usage.perSecond() * NEGLIGIBLE_RATIO < other.usage.perSecond() && !isQuickerThan(other);
	}

}
