package io.queuestarter.internal.engine.dispatch;

/**
 * The maximum number of slots that one or several task queues may use while first
 * attempts wait. For example, all retries share a quota of an eighth of the slots, so
 * that they cannot crowd out new records. The {@link Dispatcher}'s lock guards all state.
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
