package io.queuestarter.internal.engine.dispatch;

import java.util.HashMap;
import java.util.Map;

/**
 * Gives waiting tenants their place in line for a rate. The tenant that has used the
 * least of it goes first, so after a task of 10,000 tokens, another tenant may start 100
 * tasks of 100. Tenants that have used the same amount take turns. The
 * {@link Dispatcher}'s lock guards all state.
 */
/*
 * This is start-time fair queuing. Use is measured in seconds of the rate, on one scale
 * for all tenants. A tenant enters at the level of the others, so it cannot save up.
 */
final class TenantTurns {

	/** The use of the tenants that are ahead of {@code level}. */
	private final Map<String, Double> used = new HashMap<>();

	/** The use at which the latest turn was taken. */
	private double level;

	/**
	 * The use at which tenants enter. It rises with each start, or a stream of new
	 * tenants would always go before those that wait.
	 */
	private double entryLevel;

	private long number;

	/** The turn of a tenant that begins to wait. */
	Turn enter(String tenant) {
		return turn(tenant, Math.max(this.level, this.entryLevel));
	}

	/** The next turn of a tenant that still waits. */
	Turn next(String tenant) {
		return turn(tenant, this.level);
	}

	private Turn turn(String tenant, double least) {
		return new Turn(this.used.isEmpty() ? least : Math.max(least, this.used.getOrDefault(tenant, least)),
				this.number++);
	}

	/**
	 * Charges a tenant for the turn that it has taken.
	 * @param tenants number of tenants that wait
	 */
	void take(String tenant, Turn turn, double seconds, int tenants) {
		this.level = Math.max(this.level, turn.used());
		if (seconds > 0) {
			this.used.put(tenant, Math.max(this.level, this.used.getOrDefault(tenant, 0.0)) + seconds);
			this.entryLevel = Math.max(this.entryLevel + seconds / tenants, this.level);
		}
	}

	/** Takes a charge back, and returns whether the tenant's turn has changed. */
	boolean refund(String tenant, double seconds) {
		return seconds > 0 && this.used.computeIfPresent(tenant, (same, before) -> before - seconds) != null;
	}

	/**
	 * Forgets the tenants that are no longer ahead. Call it regularly.
	 * @param isIdle whether no tenant waits and the rate is not scarce, so that past use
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
