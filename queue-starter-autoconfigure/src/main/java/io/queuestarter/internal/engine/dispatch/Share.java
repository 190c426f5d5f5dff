package io.queuestarter.internal.engine.dispatch;

/**
 * Limits the slots that one or several queues may use while counted tasks wait. The
 * {@link Dispatcher}'s lock guards all state.
 */
final class Share {

	private int most;

	private int running;

	Share(int most) {
		this.most = most;
	}

	void limit(int newMost) {
		this.most = newMost;
	}

	boolean isUsedUp() {
		return this.running >= this.most;
	}

	void occupied() {
		this.running++;
	}

	void freed() {
		this.running--;
	}

}
