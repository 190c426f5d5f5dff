package io.queuestarter.internal.engine.ledger;

/**
 * A note in the commit metadata that serves the search for a record that crashes the
 * process. An owner commits a mark before it runs records, and takes it back when they
 * have passed or the partition is revoked. So a mark that is left over tells the next
 * owner of a crash, and that owner runs the records one {@link Step} more carefully.
 *
 * @param step how carefully records were run
 * @param crashes number of crashes that may have had the same cause
 * @param offset the one record that was running, or -1
 */
public record CrashMark(Step step, int crashes, long offset) implements OwnerMark {

	/** No search was in progress, so no crash is known. */
	public static final CrashMark NONE = new CrashMark(Step.NONE, 0);

	/**
	 * The owner runs its first records. This mark assumes one earlier crash, because a
	 * first crash usually leaves no mark.
	 */
	public static final CrashMark START = new CrashMark(Step.START, 1);

	/** Creates a mark that names no record. */
	public CrashMark(Step step, int crashes) {
		this(step, crashes, -1);
	}

	/**
	 * The mark with which an owner continues if it finds this mark in the commit. In the
	 * last two steps, a crash counts only if the mark names a record.
	 */
	public CrashMark next() {
		return switch (this.step) {
			case NONE -> START;
			case START -> new CrashMark(Step.REPEAT, this.crashes + 1);
			case REPEAT -> new CrashMark(Step.SINGLE, this.crashes + 1);
			case SINGLE, ALONE -> (this.offset < 0) ? this : new CrashMark(Step.ALONE, this.crashes + 1, this.offset);
		};
	}

	/**
	 * How carefully records are run. Commits store the ordinal, so the order must not
	 * change.
	 */
	public enum Step {

		/** Records run as usual. */
		NONE,

		/**
		 * Records run as usual, but commits are more frequent, to narrow down the offsets
		 * of a crash.
		 */
		START,

		/**
		 * The records of the last crash run again in portions, with a commit after each
		 * portion.
		 */
		REPEAT,

		/** The records of the partition run one at a time. */
		SINGLE,

		/**
		 * The record of the last crash runs while no other suspected record of the
		 * process runs.
		 */
		ALONE

	}

}
