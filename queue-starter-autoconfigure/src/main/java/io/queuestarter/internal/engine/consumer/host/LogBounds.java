package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Start, end and retention of a partition's log.
 *
 * @param start lowest offset in the log, or -1 if unknown
 * @param end offset after the last record, or -1 if unknown
 * @param transaction offset at which an open transaction hides the records behind it, or
 * -1
 * @param retention age at which records may be deleted, or {@code null} if unlimited or
 * unknown
 * @param retentionBytes size beyond which records may be deleted, or -1 if unlimited or
 * unknown
 */
public record LogBounds(long start, long end, long transaction, @Nullable Duration retention, long retentionBytes) {

	/** Nothing is known yet. */
	public static final LogBounds UNKNOWN = new LogBounds(-1, -1, -1, null, -1);

	/**
	 * Returns these bounds with the given offset as their end, if that offset is higher.
	 */
	public LogBounds withEndAtLeast(long offset) {
		return (offset > this.end)
				? new LogBounds(this.start, offset, this.transaction, this.retention, this.retentionBytes) : this;
	}

	/**
	 * The share of the retention, by age or by size, that a record has used up. From 1
	 * on, the broker may delete the record. The size of the log is estimated without
	 * compression.
	 * @param recordBytes average size of the records in the log
	 */
	public double retentionUsed(Duration age, long offset, double recordBytes) {
		double byAge = (this.retention != null) ? (double) age.toMillis() / Math.max(1, this.retention.toMillis()) : 0;
		return Math.max(byAge, (this.retentionBytes > 0) ? (this.end - offset) * recordBytes / this.retentionBytes : 0);
	}

}
