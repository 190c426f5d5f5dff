package io.queuestarter.internal.engine.delivery.attempt;

/**
 * Outcome of an attempt.
 */
public enum AttemptOutcome {

	/** The record was processed. */
	ACKED("acked"),

	/** The attempt failed, and the record is retried. */
	RETRIED("retried"),

	/** The attempt failed, and the record is dead-lettered. */
	NACKED("nacked"),

	/** The attempt timed out. */
	TIMED_OUT("timed_out"),

	/**
	 * The attempt was cancelled: the partition was revoked, the queue stopped, or the
	 * record moved to the side topic or the dead-letter topic.
	 */
	CANCELLED("cancelled");

	private final String tag;

	AttemptOutcome(String tag) {
		this.tag = tag;
	}

	/**
	 * Tag value in meters and traces.
	 * @return lower-case text
	 */
	public String tag() {
		return this.tag;
	}

	/**
	 * Whether the attempt ended without its handler's result. The calling thread must
	 * then not be blocked.
	 * @return {@code false} if the handler returned a result
	 */
	public boolean isCutOff() {
		return this == TIMED_OUT || this == CANCELLED;
	}

}
