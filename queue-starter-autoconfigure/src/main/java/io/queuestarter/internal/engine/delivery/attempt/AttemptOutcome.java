package io.queuestarter.internal.engine.delivery.attempt;

/**
 * How an attempt (one call of the handler for a record) has ended, as meters and traces
 * show it.
 */
public enum AttemptOutcome {

	/** The record was processed, or skipped by a filter or as a duplicate. */
	ACKED("acked"),

	/** The attempt failed, and the record is retried. */
	RETRIED("retried"),

	/**
	 * The attempt failed for good: the record is dead-lettered, or an adopted listener's
	 * error handler has recovered it.
	 */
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

	/** Tag value in meters and traces. */
	public String tag() {
		return this.tag;
	}

	/**
	 * Whether the queue ended the attempt without its handler's result. A timer or
	 * consumer thread reports such an outcome, and must not be blocked.
	 */
	public boolean isCutOff() {
		return this == TIMED_OUT || this == CANCELLED;
	}

}
