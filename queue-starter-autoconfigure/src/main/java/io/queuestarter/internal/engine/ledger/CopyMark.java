package io.queuestarter.internal.engine.ledger;

/**
 * Says in the commit of a source partition where copies of the source's records wait. The
 * committed offset has passed their originals, so nothing else would show that they are
 * missing on a mirror.
 *
 * @param inSide whether copies wait in the side topic
 * @param inSchedule whether copies wait in the schedule topic
 */
public record CopyMark(boolean inSide, boolean inSchedule) {

	/** No copy is known to wait, as in all commits before format version 16. */
	public static final CopyMark NONE = new CopyMark(false, false);

	static CopyMark ofPadding(int bytes) {
		return new CopyMark((bytes & 1) != 0, (bytes & 2) != 0);
	}

	/** The mark is stored as this many needless bytes after the settled offsets. */
	int padding() {
		return (this.inSide ? 1 : 0) + (this.inSchedule ? 2 : 0);
	}

}
