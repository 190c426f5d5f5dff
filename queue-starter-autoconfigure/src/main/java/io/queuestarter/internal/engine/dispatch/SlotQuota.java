package io.queuestarter.internal.engine.dispatch;

/**
 * The maximum number of slots that one or several task queues may use while first
 * attempts wait. For example, all retries share a quota of an eighth of the slots, so
 * that they cannot crowd out new records. The {@link Dispatcher}'s lock guards all state.
 */
final class SlotQuota {

	private int maxSlots;

	private int running;

	SlotQuota(int maxSlots) {
		this.maxSlots = maxSlots;
	}

	void limit(int newMaxSlots) {
		this.maxSlots = newMaxSlots;
	}

	boolean isUsedUp() {
		return this.running >= this.maxSlots;
	}

	void occupied() {
		this.running++;
	}

	void freed() {
		this.running--;
	}

}
