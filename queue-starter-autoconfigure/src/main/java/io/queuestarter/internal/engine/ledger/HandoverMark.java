package io.queuestarter.internal.engine.ledger;

import org.jspecify.annotations.Nullable;

/**
 * Tells the next owner of a partition that a former owner may still run some of its
 * records.
 *
 * @param position where the notices about these calls begin
 * @param lastOffset the highest offset of these records
 */
/*
 * It is stored in the fields of a CrashMark with the step NONE. Format versions 6 to 13
 * read that as "no crash", and keep the settled offsets.
 */
public record HandoverMark(int position, long lastOffset) {

	/** Returns null if the stored mark is about crashes. */
	public static @Nullable HandoverMark in(CrashMark stored) {
		return (stored.step() == CrashMark.Step.NONE && stored.offset() >= 0)
				? new HandoverMark(stored.crashes(), stored.offset()) : null;
	}

	public CrashMark toStored() {
		return new CrashMark(CrashMark.Step.NONE, this.position, this.lastOffset);
	}

	/** A mark that covers the calls of both. */
	public HandoverMark and(HandoverMark other) {
		return new HandoverMark(Math.min(this.position, other.position), Math.max(this.lastOffset, other.lastOffset));
	}

}
