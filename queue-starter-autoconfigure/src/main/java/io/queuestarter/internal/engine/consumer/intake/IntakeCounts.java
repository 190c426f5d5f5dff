package io.queuestarter.internal.engine.consumer.intake;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the records of a queue that were redelivered, came from another zone, or were
 * deleted from the log before they ran. The counts cover all its consumers since the
 * queue was created. <em>Thread-safe.</em>
 */
public final class IntakeCounts {

	private final LongAdder redelivered = new LongAdder();

	private final LongAdder otherZone = new LongAdder();

	private final LongAdder lostToRetention = new LongAdder();

	private final LongAdder expired = new LongAdder();

	void admitted(int redeliveredRecords, int otherZoneRecords) {
		if ((redeliveredRecords | otherZoneRecords) != 0) {
			this.redelivered.add(redeliveredRecords);
			this.otherZone.add(otherZoneRecords);
		}
	}

	/** Polled records from another zone than that of this instance. */
	public long otherZone() {
		return this.otherZone.sum();
	}

	/**
	 * Counts records that the log no longer holds.
	 * @param isCompacted whether later records with their keys have replaced them
	 */
	public void lost(long records, boolean isCompacted) {
		this.lostToRetention.add(records);
		this.expired.add(isCompacted ? 0 : records);
	}

	/**
	 * Like {@link #lostToRetention()}, but without waiting records that compaction
	 * removed.
	 */
	public long expired() {
		return this.expired.sum();
	}

	/**
	 * Records that retention deleted before this instance fetched them, and waiting
	 * records that compaction removed.
	 */
	public long lostToRetention() {
		return this.lostToRetention.sum();
	}

	/**
	 * Polled records that a handler was already called with. This is known from the last
	 * commit of the partition's previous owner. First attempts after that commit are not
	 * counted if the owner crashed.
	 */
	public long redelivered() {
		return this.redelivered.sum();
	}

}
