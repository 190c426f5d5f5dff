package io.queuestarter.internal.engine.delivery;

/**
 * A place in which records wait in memory, without a slot. A record that has a slot
 * starts only if all holders of its lane and partition admit it. <em>Thread-safe.</em>
 */
public interface RecordHolder {

	/**
	 * Returns whether a queued record may start. Otherwise the holder has parked or ended
	 * it. A holder that gets its records in another way admits all.
	 */
	default boolean admitOrPark(StartRequest request) {
		return true;
	}

	/** Number of its records that count as waiting for a retry or the end of a pause. */
	default int waitingForRetry() {
		return 0;
	}

}
