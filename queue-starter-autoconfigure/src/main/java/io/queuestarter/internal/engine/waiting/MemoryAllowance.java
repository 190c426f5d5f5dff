package io.queuestarter.internal.engine.waiting;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;

/**
 * Room for the records of one lane and tenant that stay in memory beside dropped ones.
 *
 * @param bytes their size
 * @param records their number, which the commit metadata limits
 */
public record MemoryAllowance(long bytes, int records) {

	/**
	 * Shares the room.
	 * @param parts number of parts
	 * @return one part, with room for at least one record
	 */
	public MemoryAllowance divide(long parts) {
		long divisor = Math.max(1, parts);
		return new MemoryAllowance(Math.max(1, this.bytes / divisor), (int) Math.max(1, this.records / divisor));
	}

	/**
	 * Whether there is room for a further record.
	 * @param range its partition
	 * @param usedBytes size of those before it
	 * @param usedRecords their number
	 * @return {@code false} if either is used up
	 */
	public boolean exceeds(PartitionRange range, long usedBytes, long usedRecords) {
		return usedBytes < this.bytes && (usedRecords < this.records || !range.window().isWide());
	}

}
