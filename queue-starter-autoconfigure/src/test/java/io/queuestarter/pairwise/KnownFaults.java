package io.queuestarter.pairwise;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Faults of the queue that the rules have found, and that are not fixed yet. Each has a
 * scenario in {@link KnownFaultTests}. The rules leave out exactly these situations, and
 * {@link Coverage} counts them. Remove an entry with its fault.
 */
final class KnownFaults {

	/**
	 * An exception is taken for a timeout if its call was as slow as the slow successes.
	 */
	static final String SLOW_FAILURE = "known fault: slow failure";

	/**
	 * The time of {@code give-up-after} starts again when a failed record is first moved.
	 */
	static final String MOVE_RESTARTS_GIVE_UP = "known fault: moved record";

	/** Instances and lanes on which a call has succeeded in a third of a second. */
	private final Set<List<Object>> hadQuickSuccess = new HashSet<>();

	void succeeded(Handler.Run run, long now) {
		if (now - run.started() <= 340) {
			this.hadQuickSuccess.add(List.of(run.instance(), run.trip().lane));
		}
	}

	boolean isSlowFailure(Handler.Run run, long now) {
		return now - run.started() >= 900 && this.hadQuickSuccess.contains(List.of(run.instance(), run.trip().lane));
	}

}
