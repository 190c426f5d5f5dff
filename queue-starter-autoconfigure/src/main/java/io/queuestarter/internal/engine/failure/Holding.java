package io.queuestarter.internal.engine.failure;

/**
 * Whether a failing record holds its key instead of leaving a gap. That applies to an
 * ordered queue or lane with a dead-letter topic, unless it is adopted. A retry limit
 * then counts only if the application has set it. <em>Immutable.</em>
 */
public final class Holding {

	/** Both retry limits count, whether they are set or not. */
	public static final Holding OFF = new Holding(false, true, true);

	private final boolean isAttemptsSet;

	private final boolean isTimeSet;

	private final boolean applies;

	private Holding(boolean applies, boolean isAttemptsSet, boolean isTimeSet) {
		this.applies = applies;
		this.isAttemptsSet = isAttemptsSet;
		this.isTimeSet = isTimeSet;
	}

	/**
	 * Holds keys up to the limits that are set.
	 * @param isAttemptsSet whether {@code retry.max-attempts} is set
	 * @param isTimeSet whether {@code retry.give-up-after} is set
	 */
	public static Holding upTo(boolean isAttemptsSet, boolean isTimeSet) {
		return new Holding(true, isAttemptsSet, isTimeSet);
	}

	public boolean applies() {
		return this.applies;
	}

	/** Whether {@code retry.max-attempts} counts. */
	public boolean limitsAttempts() {
		return this.isAttemptsSet;
	}

	/** Whether {@code retry.give-up-after} counts. */
	public boolean limitsTime() {
		return this.isTimeSet;
	}

}
