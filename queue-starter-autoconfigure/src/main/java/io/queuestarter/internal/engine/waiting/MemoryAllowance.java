package io.queuestarter.internal.engine.waiting;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * How many waiting records may keep their content in memory, while the content of further
 * records is dropped and fetched again later. Lanes and tenants each get an equal part.
 *
 * @param bytes maximum total size of the records
 * @param records maximum number of records, because each may need an entry in the commit
 * metadata
 */
public record MemoryAllowance(long bytes, int records) {

	/** One of {@code parts} equal parts, which allows at least one record. */
	public MemoryAllowance divide(long parts) {
		long divisor = Math.max(1, parts);
		return new MemoryAllowance(Math.max(1, this.bytes / divisor), (int) Math.max(1, this.records / divisor));
	}

	/**
	 * Whether a further record fits. The number of records matters only if the window
	 * spans so many offsets that the commit metadata could run out.
	 */
	public boolean allowsMore(PartitionRange range, long usedBytes, long usedRecords) {
		return usedBytes < this.bytes && (usedRecords < this.records || !range.window().exceedsHalfBitmap());
	}

}
