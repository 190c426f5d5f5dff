package io.queuestarter.internal.control.jobs.model;

/**
 * The safeguards of a job that an operator has added or waived.
 *
 * @param ignoresListener whether a purge of all deletes letters that the dead-letter
 * listener has not finished
 * @param ignoresMaxMerges whether letters run although they have reached
 * {@link MergeRules#maxMerges()}
 * @param tryFirst number of letters that a merge runs first. It pauses unless one of them
 * succeeds. 0 for no such check
 * @param beforeWaiting whether an ordered queue stores the letters even while it is
 * paused, and runs them before the waiting records of their keys
 * @param includesSuperseded whether letters run although they could overwrite later
 * records of their keys
 */
public record JobOptions(boolean ignoresListener, boolean ignoresMaxMerges, int tryFirst, boolean beforeWaiting,
		boolean includesSuperseded) {

	/** The name of {@link #ignoresListener()} in requests and audit events. */
	public static final String IGNORE_LISTENER = "ignoreListener";

	/** The name of {@link #ignoresMaxMerges()} in requests and audit events. */
	public static final String IGNORE_MAX_MERGES = "ignoreMaxMerges";

	/** The name of {@link #tryFirst()} in requests. */
	public static final String TRY_FIRST = "tryFirst";

	/** The name of {@link #beforeWaiting()} in requests and audit events. */
	public static final String BEFORE_WAITING = "beforeWaiting";

	/** The name of {@link #includesSuperseded()} in requests and audit events. */
	public static final String INCLUDE_SUPERSEDED = "includeSuperseded";

	static final JobOptions NONE = new JobOptions(false, false, 0, false, false);

}
