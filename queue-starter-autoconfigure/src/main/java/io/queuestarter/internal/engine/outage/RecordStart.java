package io.queuestarter.internal.engine.outage;

/**
 * When a record was read and first started. Records are ordered by that start.
 *
 * @param admittedNanos when it was read
 * @param nanos when its first attempt began
 * @param number decides if the clock has not moved between two starts
 */
public record RecordStart(long admittedNanos, long nanos, long number) {

	int compareStart(RecordStart other) {
		return (this.nanos != other.nanos) ? Long.signum(this.nanos - other.nanos)
				: Long.compare(this.number, other.number);
	}

}
