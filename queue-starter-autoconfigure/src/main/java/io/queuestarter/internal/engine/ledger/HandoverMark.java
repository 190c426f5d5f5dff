package io.queuestarter.internal.engine.ledger;

/**
 * A note in the last commit before a partition moves. It tells the next owner that a
 * former owner may still run some of the records. The former owner publishes the results
 * of these calls as notices in the report topic.
 *
 * @param position offset in the report topic at which the notices begin
 * @param lastOffset highest offset of the records that may still run
 */
public record HandoverMark(int position, long lastOffset) implements OwnerMark {

	@Override
	public long offset() {
		return this.lastOffset;
	}

	/** Returns a mark that covers the calls of this mark and of the other. */
	public HandoverMark and(HandoverMark other) {
		return new HandoverMark(Math.min(this.position, other.position), Math.max(this.lastOffset, other.lastOffset));
	}

}
