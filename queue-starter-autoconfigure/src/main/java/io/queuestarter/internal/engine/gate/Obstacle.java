package io.queuestarter.internal.engine.gate;

/**
 * Why a queued record has not started yet. Operators see it as the record's wait reason.
 * If several apply, the first counts.
 */
public enum Obstacle {

	/** Its lane or its task queue is paused. */
	PAUSE(Wait.BRIEF),

	/** An earlier record with its key is not finished. */
	KEY(Wait.LONG),

	/** Its last call has not returned. */
	CALL(Wait.LONG),

	/** The partition that it was sent to, or is read from, is paused. */
	PARTITION_PAUSE(Wait.PARKED),

	/** Its scope is paused, or has a rate of zero. */
	SCOPE_PAUSE(Wait.HELD),

	/** The service of its scope is down. */
	OUTAGE(Wait.PARKED),

	/** Its scope waits for the end of a delay that a busy service has asked for. */
	SCOPE_DELAY(Wait.HELD),

	/** Its scope has used up its rate. */
	SCOPE_RATE(Wait.HELD),

	/** The busy service of its circuit key has all the calls that it takes. */
	BUSY(Wait.PARKED),

	/** Retries that may hang have all the slots that they may have. */
	HANGING(Wait.PARKED),

	/** Its scope has all the slots that it may have. */
	SCOPE_SLOTS(Wait.LONG),

	/** Slots are kept from its scope, whose calls are slow or hang. */
	SILENCE(Wait.LONG),

	/** Slots are kept from its scope, whose first success may be a moment away. */
	BRIEF_SILENCE(Wait.BRIEF),

	/** All slots are in use, or other records go first. */
	SLOT(Wait.BRIEF),

	/** The lane's rate is used up. */
	RATE(Wait.BRIEF);

	private final Wait wait;

	Obstacle(Wait wait) {
		this.wait = wait;
	}

	/** Whether it forbids calls, instead of counting them. */
	public boolean isPause() {
		return switch (this) {
			case PAUSE, PARTITION_PAUSE, SCOPE_PAUSE, OUTAGE, SCOPE_DELAY -> true;
			default -> false;
		};
	}

	/** Whether the records fill the buffer, so that no further ones are read. */
	public boolean fillsBuffer() {
		return this.wait == Wait.BRIEF;
	}

	/**
	 * Whether the records are <em>held</em> by the pace of their scope. That may last for
	 * hours, and does not count as time in which they fail.
	 */
	public boolean holds() {
		return this.wait == Wait.HELD;
	}

	/**
	 * Whether the records are <em>parked</em>, like those that wait for a retry. They
	 * move or are dropped if they block their partition.
	 */
	public boolean parks() {
		return this.wait == Wait.PARKED;
	}

	private enum Wait {

		BRIEF, LONG, HELD, PARKED

	}

}
