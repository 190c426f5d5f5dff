package io.queuestarter.internal.view.report.status;

/** What the records of a tenant do. If several states apply, the first counts. */
public enum TenantState {

	/** An operator has paused the tenant. */
	PAUSED,

	/** Its rate is zero. */
	ZERO_RATE,

	/** Its records wait for the end of an outage. */
	DOWN,

	/** Its service has asked for a delay, which is not over. */
	BUSY,

	/** A record waits for a retry, or an attempt has failed in the last ten seconds. */
	FAILING,

	/** Its records wait until the application says what its rate is. */
	UNKNOWN_RATE,

	/** Its records wait for its rate, or for its limit of slots. */
	LIMITED,

	/** Its records run. */
	RUNNING,

	/**
	 * Its records wait for something else, such as a slot or the end of a queue's pause.
	 */
	WAITING,

	/** The reports do not say, or name a state that only a later version knows. */
	UNKNOWN,

	/** None of its records that were read is unfinished. */
	IDLE;

	/** Whether its records do not start at all, apart from trials. */
	boolean isHeld() {
		return compareTo(BUSY) <= 0;
	}

}
