package io.queuestarter.internal.engine.ledger;

import org.jspecify.annotations.Nullable;

/**
 * A note in the last commit before a partition moves. It tells the next owner that a
 * former owner may still run some of the records. The former owner publishes the results
 * of these calls as notices in the report topic.
 *
 * @param position offset in the report topic at which the notices begin
 * @param lastOffset highest offset of the records that may still run
 */
/*
 * It is stored in the fields of a CrashMark with the step NONE. Format versions 6 to 13
 * read that as "no crash", and keep the settled offsets.
 */
public record HandoverMark(int position, long lastOffset) {

	/** Returns null if the stored mark is about crashes. */
	public static @Nullable HandoverMark fromStored(CrashMark stored) {
		return (stored.step() == CrashMark.Step.NONE && stored.offset() >= 0)
				? new HandoverMark(stored.crashes(), stored.offset()) : null;
	}

	public CrashMark toStored() {
		return new CrashMark(CrashMark.Step.NONE, this.position, this.lastOffset);
	}

	/** Returns a mark that covers the calls of this mark and of the other. */
	public HandoverMark and(HandoverMark other) {
		return new HandoverMark(Math.min(this.position, other.position), Math.max(this.lastOffset, other.lastOffset));
	}

}
