package io.queuestarter.internal.engine.delivery;

import java.util.EnumSet;
import java.util.Set;

/**
 * The state of a polled record, and the table of its allowed transitions. A record that
 * succeeds at once goes from {@link #QUEUED} through {@link #IN_FLIGHT} to
 * {@link #SETTLED}.
 */
public enum DeliveryState implements RecordState {

	/** Is in the dispatcher, and starts when the gate lets it have a slot. */
	QUEUED("QUEUED"),

	/** The handler runs, or its asynchronous result is awaited. */
	IN_FLIGHT("IN_FLIGHT"),

	/**
	 * One thread has claimed the record and decides its next state, for example after a
	 * failure or for an operator.
	 */
	DECIDING("DECIDED"),

	/**
	 * Is parked outside the dispatcher's queue, for example until its retry. Its
	 * {@link WaitReason} says why.
	 */
	WAITING("BACKOFF"),

	/** Is being written to a dead-letter, side, schedule or forward topic. */
	COPYING("DEAD_LETTERING"),

	/**
	 * Waits for another write, because its own copy or an earlier one for that topic has
	 * failed.
	 */
	COPY_FAILED("DEAD_LETTER_HELD"),

	/** Was processed or skipped, so the watermark can pass it. */
	SETTLED("SETTLED"),

	/** The broker has acknowledged its copy, so the watermark can pass it. */
	COPIED("REDIRECTED"),

	/**
	 * Was dropped unsettled, for example because its partition was revoked. Kafka
	 * delivers the record again.
	 */
	RELEASED("LET_GO");

	private final String reportedName;

	DeliveryState(String reportedName) {
		this.reportedName = reportedName;
	}

	@Override
	public DeliveryState named() {
		return this;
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
			case QUEUED -> EnumSet.of(IN_FLIGHT, DECIDING, WAITING, COPYING, SETTLED, RELEASED);
			case IN_FLIGHT -> EnumSet.of(DECIDING, SETTLED, RELEASED);
			case DECIDING -> EnumSet.of(QUEUED, WAITING, COPYING, SETTLED, RELEASED);
			case WAITING -> EnumSet.of(QUEUED, DECIDING, SETTLED, RELEASED);
			case COPYING -> EnumSet.of(QUEUED, DECIDING, COPY_FAILED, COPIED, RELEASED);
			case COPY_FAILED -> EnumSet.of(QUEUED, DECIDING, COPYING, COPIED, RELEASED);
			case SETTLED, COPIED, RELEASED -> EnumSet.noneOf(DeliveryState.class);
		};
	}

}
