package io.queuestarter.internal.engine.delivery;

/**
 * A place in which records wait in memory, without a slot. A record that has a slot
 * starts only if all holders of its lane and partition admit it. <em>Thread-safe.</em>
 */
public interface RecordHolder {

	/**
	 * Returns whether a queued record may start. Otherwise the holder has parked or ended
	 * it.
	 */
	boolean admitOrPark(StartRequest request);

}
