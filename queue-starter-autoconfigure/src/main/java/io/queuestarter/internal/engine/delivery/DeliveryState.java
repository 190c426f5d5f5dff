package io.queuestarter.internal.engine.delivery;

import java.util.EnumSet;
import java.util.Set;

/**
 * The state of a polled record, and the table of its allowed transitions. A record that
 * succeeds at once goes from {@link #QUEUED} through {@link #IN_FLIGHT} to
 * {@link #SETTLED}.
 */
public enum DeliveryState {

	/** Is in the dispatcher's queue, and starts when it gets a slot. */
	QUEUED("QUEUED"),

	/** The handler runs, or its asynchronous result is awaited. */
	IN_FLIGHT("IN_FLIGHT"),

	/**
	 * One thread has claimed the record and decides its next state, for example after a
	 * failure or for an operator.
	 */
	DECIDED("DECIDED"),

	/**
	 * Is parked outside the dispatcher's queue, for example until a retry or the end of a
	 * pause. Its {@link WaitReason} says why.
	 */
	BACKOFF("BACKOFF"),

	/** Is being written to a dead-letter, side, schedule or forward topic. */
	DEAD_LETTERING("DEAD_LETTERING"),

	/**
	 * Waits for another write, because its own copy or an earlier one for that topic has
	 * failed.
	 */
	DEAD_LETTER_HELD("DEAD_LETTER_HELD"),

	/** Was processed or skipped, so the watermark can pass it. */
	SETTLED("SETTLED"),

	/** The broker has acknowledged its copy, so the watermark can pass it. */
	REDIRECTED("REDIRECTED"),

	/**
	 * Was dropped unsettled, for example because its partition was revoked. Kafka
	 * delivers the record again.
	 */
	LET_GO("LET_GO");

	private final String reportedName;

	DeliveryState(String reportedName) {
		this.reportedName = reportedName;
	}

	/**
	 * The value in endpoints and reports. Releases have published it, so it must not
	 * change.
	 */
	public String reportedName() {
		return this.reportedName;
	}

	/**
	 * The states that may follow this one. In tests, {@link Delivery} checks each
	 * transition against them.
	 */
	Set<DeliveryState> successors() {
		return switch (this) {
			case QUEUED -> EnumSet.of(IN_FLIGHT, DECIDED, BACKOFF, DEAD_LETTERING, SETTLED, LET_GO);
			case IN_FLIGHT -> EnumSet.of(DECIDED, SETTLED, LET_GO);
			case DECIDED -> EnumSet.of(QUEUED, BACKOFF, DEAD_LETTERING, SETTLED, LET_GO);
			case BACKOFF -> EnumSet.of(QUEUED, DECIDED, SETTLED, LET_GO);
			case DEAD_LETTERING -> EnumSet.of(QUEUED, DECIDED, DEAD_LETTER_HELD, REDIRECTED, LET_GO);
			case DEAD_LETTER_HELD -> EnumSet.of(QUEUED, DECIDED, DEAD_LETTERING, REDIRECTED, LET_GO);
			case SETTLED, REDIRECTED, LET_GO -> EnumSet.noneOf(DeliveryState.class);
		};
	}

}
