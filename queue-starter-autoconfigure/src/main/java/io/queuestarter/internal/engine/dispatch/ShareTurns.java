package io.queuestarter.internal.engine.dispatch;

import java.util.HashMap;
import java.util.Map;

/**
 * Gives waiting scopes their place in line for a rate. The scope that has used the least
 * of it goes first, so after a task of 10,000 tokens, another scope may start 100 tasks
 * of 100. Scopes that have used the same amount take turns. The {@link Dispatcher}'s lock
 * guards all state.
 */
/*
 * This is start-time fair queuing. Use is measured in seconds of the rate, on one scale
 * for all scopes. A scope enters at the level of the others, so it cannot save up.
 */
final class ShareTurns {

	/** The use of the scopes that are ahead of {@code level}. */
	private final Map<String, Double> used = new HashMap<>();

	/** The use at which the latest turn was taken. */
	private double level;

	/**
	 * The use at which scopes enter. It rises with each start, or a stream of new scopes
	 * would always go before those that wait.
	 */
	private double entryLevel;

	private long number;

	/** The turn of a scope that begins to wait. */
	Turn enter(String scope) {
		return turn(scope, Math.max(this.level, this.entryLevel));
	}

	/** The next turn of a scope that still waits. */
	Turn next(String scope) {
		return turn(scope, this.level);
	}

	private Turn turn(String scope, double least) {
		return new Turn(this.used.isEmpty() ? least : Math.max(least, this.used.getOrDefault(scope, least)),
				this.number++);
	}

	/**
	 * Charges a scope for the turn that it has taken.
	 * @param scopes number of scopes that wait
	 */
	void take(String scope, Turn turn, double seconds, int scopes) {
		this.level = Math.max(this.level, turn.used());
		if (seconds > 0) {
			this.used.put(scope, Math.max(this.level, this.used.getOrDefault(scope, 0.0)) + seconds);
			this.entryLevel = Math.max(this.entryLevel + seconds / scopes, this.level);
		}
	}

	/** Takes a charge back, and returns whether the scope's turn has changed. */
	boolean refund(String scope, double seconds) {
		return seconds > 0 && this.used.computeIfPresent(scope, (same, before) -> before - seconds) != null;
	}

	/**
	 * Forgets the scopes that are no longer ahead. Call it regularly.
	 * @param isIdle whether no scope waits and the rate is not scarce, so that past use
	 * no longer matters
	 */
	void forget(boolean isIdle) {
		this.used.values().removeIf((seconds) -> isIdle || seconds <= this.level);
	}

	/** A place in line; the lowest goes first. */
	record Turn(double used, long number) implements Comparable<Turn> {

		@Override
		public int compareTo(Turn other) {
			return (this.used != other.used) ? Double.compare(this.used, other.used)
					: Long.compare(this.number, other.number);
		}

	}

}
