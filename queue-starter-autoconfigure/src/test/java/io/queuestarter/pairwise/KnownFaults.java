package io.queuestarter.pairwise;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Faults of the queue that the rules have found, and that are not fixed yet. Each has a
 * scenario in {@link KnownFaultTests}. The lives leave these situations out. Remove an
 * entry with its fault.
 */
final class KnownFaults {

	/**
	 * An exception is taken for a timeout if its call was as slow as the slow successes.
	 */
	static final String SLOW_FAILURE = "known fault: slow failure";

	/** The shortest call whose exception is taken for a timeout. */
	static final long SLOW_FAILURE_MILLIS = 900;

	/** Instances and lanes on which a call has succeeded in a third of a second. */
	private final Set<List<Object>> hadQuickSuccess = new HashSet<>();

	void succeeded(Handler.Run run, long now) {
		if (now - run.started() <= 340) {
			this.hadQuickSuccess.add(List.of(run.instance(), run.trip().lane));
		}
	}

	boolean isSlowFailure(Handler.Run run, long now) {
		return now - run.started() >= SLOW_FAILURE_MILLIS
				&& this.hadQuickSuccess.contains(List.of(run.instance(), run.trip().lane));
	}

}
