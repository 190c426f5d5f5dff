package io.queuestarter.internal.engine.dispatch;

import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * The limit of a lane that is paused or stopped. Both fields are volatile, and written
 * under the {@link Dispatcher}'s lock.
 */
final class LanePause<T> implements Limit<T> {

	volatile boolean isPaused;

	volatile boolean isStopped;

	boolean applies() {
		return this.isPaused || this.isStopped;
	}

	@Override
	public int grantLane() {
		return applies() ? 0 : ANY;
	}

	@Override
	public Obstacle laneReason() {
		return this.isPaused ? Obstacle.PAUSE : Obstacle.SLOT;
	}

}
