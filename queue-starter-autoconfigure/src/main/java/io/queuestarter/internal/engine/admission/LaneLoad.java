package io.queuestarter.internal.engine.admission;

import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.SlotUsage;

/**
 * Samples how busy a lane is. <em>Not thread-safe.</em>
 */
final class LaneLoad {

	/** The first calls of a lane may be slow, because they connect. */
	private static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Quicker calls free the memory about as soon as a move would. */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Less than one in this many records is a trickle. */
	private static final int TRICKLE = 50;

	private final Lane lane;

	private final SlotUsage usage;

	private long started;

	private int waiting;

	/** Last time at which it had free slots, and no record for them. */
	private long roomNanos;

	/** Last time at which it was paused, or had been without records for a while. */
	private long idleNanos;

	private long busyNanos;

	LaneLoad(Lane lane, long nowNanos) {
		this.lane = lane;
		this.usage = new SlotUsage(nowNanos);
		this.idleNanos = nowNanos;
		this.busyNanos = nowNanos - NEW_NANOS;
		this.roomNanos = nowNanos;
	}

	void sample(long nowNanos) {
		Dispatcher<?> dispatcher = this.lane.dispatcher();
		int inFlight = dispatcher.inFlight();
		long before = this.started;
		this.busyNanos = (unfinished() > 0) ? nowNanos : this.busyNanos;
		this.idleNanos = (nowNanos - this.busyNanos >= NEW_NANOS || this.lane.isPaused()) ? nowNanos : this.idleNanos;
		this.started = Math.max(before, this.lane.settler().handledCount() + inFlight);
		this.usage.update(inFlight, this.started - before, nowNanos);
		this.waiting = dispatcher.waiting() + dispatcher.waitingForTurn();
		if (dispatcher.waiting() == 0 && inFlight < dispatcher.limit() && !this.lane.isPaused()) {
			this.roomNanos = nowNanos;
		}
	}

	int waiting() {
		return this.waiting;
	}

	/**
	 * Its records in memory. Slow calls end in waves, so the running ones are averaged.
	 */
	double size() {
		return this.waiting + this.usage.slots();
	}

	private int unfinished() {
		return this.waiting + this.usage.inFlight();
	}

	/** Whether it has just had free slots, and no record for them. */
	boolean hasRoom(long nowNanos) {
		return nowNanos - this.roomNanos < NEW_NANOS;
	}

	boolean isBehind() {
		return this.waiting > this.usage.inFlight();
	}

	/** Whether its calls are slow, or its records in memory need more than a second. */
	boolean isSlow(long nowNanos) {
		return nowNanos - this.idleNanos >= NEW_NANOS
				&& (this.usage.callTime().recentNanos() >= SLOW_NANOS || unfinished() > this.usage.perSecond());
	}

	boolean isQuickerThan(LaneLoad other) {
		return this.usage.callTime().isQuickerThan(other.usage.callTime());
	}

	/**
	 * Whether it has only a trickle of the traffic of another lane, and no quicker calls.
	 */
	boolean isNegligibleBeside(LaneLoad other) {
		return this.usage.perSecond() * TRICKLE < other.usage.perSecond() && !isQuickerThan(other);
	}

}
