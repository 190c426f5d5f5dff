package io.queuestarter.internal.engine.failure;

/**
 * Whether a failing record holds its key instead of leaving a gap. That applies to an
 * ordered queue or lane with a dead-letter topic, unless it is adopted or has a
 * dead-letter listener. A retry limit then counts only if the application has set it.
 * <em>Thread-safe.</em>
 */
public final class Holding {

	/** Both retry limits count, whether they are set or not. */
	public static final Holding OFF = new Holding(false, true, true);

	private final boolean isAttemptsSet;

	private final boolean isTimeSet;

	/** Volatile; changes only while the application starts. */
	private volatile boolean applies;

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

	/**
	 * Notes that the queue has a dead-letter listener. Those are found only when all
	 * beans exist, which is after the settings of their queues are resolved.
	 */
	public void switchOff() {
		this.applies = false;
	}

	public boolean applies() {
		return this.applies;
	}

	/** Whether {@code retry.max-attempts} counts. */
	public boolean limitsAttempts() {
		return this.isAttemptsSet || !this.applies;
	}

	/** Whether {@code retry.give-up-after} counts. */
	public boolean limitsTime() {
		return this.isTimeSet || !this.applies;
	}

}
