package io.queuestarter.internal.engine.consumer.intake;

import java.util.concurrent.atomic.LongAdder;

import io.queuestarter.internal.engine.delivery.range.LostRecords;

/**
 * Counts the records of a queue that were redelivered, came from another zone, or were
 * deleted from the log before they ran. The counts cover all its consumers since the
 * queue was created. <em>Thread-safe.</em>
 */
public final class IntakeCounts {

	private final LongAdder redelivered = new LongAdder();

	private final LongAdder otherZone = new LongAdder();

	private final LostRecords lost;

	public IntakeCounts(String queue) {
		this.lost = new LostRecords(queue);
	}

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

	public LostRecords lost() {
		return this.lost;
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
