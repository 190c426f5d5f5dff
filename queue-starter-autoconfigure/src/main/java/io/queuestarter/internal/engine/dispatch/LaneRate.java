package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * The limit of a lane's starts per second. Several lanes may share its
 * {@link RateLimiter}.
 */
final class LaneRate<T> implements Limit.Counting<T> {

	/** Volatile; null if tasks may start at any rate. */
	volatile @Nullable RateLimiter<T> limiter;

	@Override
	public int grantLane() {
		RateLimiter<T> current = this.limiter;
		// Even the highest rate must count each start.
		return (current != null) ? Math.min(current.available(), ANY - 1) : ANY;
	}

	@Override
	public Obstacle laneReason() {
		return Obstacle.RATE;
	}

	@Override
	public void started(Line line, T task, boolean wasHeld) {
		RateLimiter<T> current = this.limiter;
		if (current != null) {
			current.started(task);
		}
	}

	@Override
	public void refund(T task) {
		RateLimiter<T> current = this.limiter;
		if (current != null) {
			current.refund(task);
		}
	}

	/** Whether the rate runs out before so many free slots do. */
	boolean isScarcerThan(int slots) {
		RateLimiter<T> current = this.limiter;
		return current != null && (current.available() < slots || current.wasInDebt());
	}

	/** See {@link RateLimiter#secondsOf}; 0 without a rate. */
	double secondsOf(T task) {
		RateLimiter<T> current = this.limiter;
		return (current != null) ? current.secondsOf(task) : 0;
	}

	/** Whether a batch of so many tasks need not wait for the rate. */
	boolean covers(int count) {
		RateLimiter<T> current = this.limiter;
		return current == null || current.covers(count);
	}

}
