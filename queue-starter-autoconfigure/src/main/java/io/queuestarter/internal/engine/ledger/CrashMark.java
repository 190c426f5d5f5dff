package io.queuestarter.internal.engine.ledger;

/**
 * What the owner of a partition was doing. It is part of the commit metadata, and tells
 * the next owner that there was a crash: an owner that hands over removes it.
 *
 * @param step how carefully records were run
 * @param crashes number of crashes that may have had the same cause
 * @param offset the one record that was running, or -1
 */
public record CrashMark(Step step, int crashes, long offset) {

	/**
	 * The partition was not watched.
	 */
	public static final CrashMark NONE = new CrashMark(Step.NONE, 0);

	/**
	 * The first records of an owner. A crash before them would have left no mark, so it
	 * counts one.
	 */
	public static final CrashMark START = new CrashMark(Step.START, 1);

	/**
	 * Creates a mark that names no record.
	 * @param step how carefully records are run
	 * @param crashes number of crashes so far
	 */
	public CrashMark(Step step, int crashes) {
		this(step, crashes, -1);
	}

	/**
	 * What the next owner does.
	 * @return its mark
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
	 * How carefully records are run. The order is stored.
	 */
	public enum Step {

		/** As usual. */
		NONE,

		/** As usual, but with more commits, so that the place of a crash is known. */
		START,

		/** The same, for the records at the place of a crash. */
		REPEAT,

		/** One record of the partition at a time. */
		SINGLE,

		/** One record, while no other suspect of the process runs. */
		ALONE

	}

}
