package io.queuestarter.internal.engine.delivery.attempt;

import java.util.ArrayList;
import java.util.List;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The work of an {@link Attempt} in an ordered queue that goes on after its handler has
 * returned. <em>Thread-safe.</em>
 */
final class LaterWork {

	@GuardedBy("this")
	private int running;

	@GuardedBy("this")
	private final List<Runnable> giveUps = new ArrayList<>(1);

	synchronized void begin(Runnable giveUp) {
		this.running++;
		this.giveUps.add(giveUp);
	}

	synchronized void end() {
		if (--this.running == 0) {
			this.giveUps.clear();
		}
	}

	synchronized boolean isRunning() {
		return this.running > 0;
	}

	/** Runs each action for giving up once. */
	void giveUp() {
		takeGiveUps().forEach(Runnable::run);
	}

	private synchronized List<Runnable> takeGiveUps() {
		List<Runnable> taken = List.copyOf(this.giveUps);
		this.giveUps.clear();
		return taken;
	}

}
