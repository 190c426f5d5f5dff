package io.queuestarter.internal.engine.waiting;

import io.queuestarter.internal.engine.delivery.range.Assignment;

/**
 * Room for the records of one lane and tenant that stay in memory beside dropped ones.
 *
 * @param bytes their size
 * @param records their number, which the commit metadata limits
 */
public record Portion(long bytes, int records) {

	/**
	 * Shares the room.
	 * @param parts number of parts
	 * @return one part, with room for at least one record
	 */
	public Portion divide(long parts) {
		long divisor = Math.max(1, parts);
		return new Portion(Math.max(1, this.bytes / divisor), (int) Math.max(1, this.records / divisor));
	}

	/**
	 * Whether there is room for a further record.
	 * @param assignment its partition
	 * @param usedBytes size of those before it
	 * @param usedRecords their number
	 * @return {@code false} if either is used up
	 */
	public boolean exceeds(Assignment assignment, long usedBytes, long usedRecords) {
		return usedBytes < this.bytes && (usedRecords < this.records || !assignment.window().isWide());
	}

}
