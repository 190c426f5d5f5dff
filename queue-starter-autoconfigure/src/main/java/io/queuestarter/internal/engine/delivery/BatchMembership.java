package io.queuestarter.internal.engine.delivery;

/**
 * Whether the next attempt of a record may share a batch. A record runs alone only if it
 * may be the cause of its failures. A refusal is no sign of that, and neither is an
 * outage that is short, or that has paused the queue. <em>One thread writes at a
 * time</em>, as in {@link FailedAttempts}.
 */
public final class BatchMembership {

	/** So many failures of batches may be a short outage, and have no consequences. */
	public static final int FREE_FAILURES = 2;

	/** Volatile; read to find the task queue of the record. */
	private volatile State state = State.UNKNOWN;

	/** The outages that it has met in a batch with other records. */
	private int outages;

	/** Notes a refusal, or a call that has not reached the record. */
	public void notAtFault() {
		if (this.state == State.UNKNOWN) {
			this.state = State.SHARES;
		}
	}

	/**
	 * Notes a failure that looks like an outage.
	 * @param mayRepeatBatch whether a batch has failed that is worth repeating as it is
	 */
	public void metOutage(boolean mayRepeatBatch) {
		if (this.state != State.ALONE) {
			this.state = (mayRepeatBatch && ++this.outages <= FREE_FAILURES) ? State.SHARES : State.ALONE_UNTIL_PAUSE;
		}
	}

	/** Notes any other failure. */
	public void mayBeAtFault() {
		this.state = State.ALONE;
	}

	/** Notes an outage pause since its last failure. */
	void paused() {
		if (this.state == State.ALONE_UNTIL_PAUSE) {
			this.state = State.SHARES;
		}
	}

	public boolean shares() {
		return this.state == State.SHARES;
	}

	public int outages() {
		return this.outages;
	}

	private enum State {

		/** Nothing was noted, as in a queue without batches. */
		UNKNOWN,

		SHARES,

		ALONE_UNTIL_PAUSE,

		ALONE

	}

}
