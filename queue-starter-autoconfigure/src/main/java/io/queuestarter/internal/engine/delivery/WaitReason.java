package io.queuestarter.internal.engine.delivery;

import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * What a record waits for while it is neither running nor settled. Operators see the
 * reason in endpoints and meters, and instances exchange it in their reports.
 */
public enum WaitReason {

	/** All slots are in use, or other records go first. */
	SLOT("a free slot"),

	/**
	 * The queue is ordered, and an earlier record of the key or partition is unfinished.
	 */
	KEY("an earlier record of its key or partition"),

	/**
	 * The queue is ordered, and an earlier call for the key or partition has not
	 * returned, although its attempt has ended.
	 */
	CALL("the end of an earlier call of its key or partition"),

	/** The limit per second is used up: that of its lane, or that of its tenant. */
	RATE("the rate limit"),

	/**
	 * The record's tenant already uses all slots that it may have, or its service has
	 * asked for a delay.
	 */
	TENANT("the limit of its tenant"),

	/** An attempt has failed. */
	RETRY("its next attempt"),

	/** The handler has asked for a delay, or a delay was stored with the record. */
	RETRY_AFTER("the end of its retry delay"),

	/** Its circuit breaker is open. */
	OUTAGE("the end of an outage"),

	/** An operator or the application has paused its queue, lane, partition or tenant. */
	PAUSE("the end of a pause by an operator or the application"),

	/** The sender has scheduled the record for a later time. */
	SCHEDULE("its scheduled time"),

	/**
	 * The record comes from another zone, whose instances get the first chance to run it.
	 */
	ZONE("its own zone to process it"),

	/**
	 * The record's content was dropped from memory, and must be fetched from Kafka again.
	 */
	FETCH("being fetched again"),

	/** It is being written to a side or schedule topic. */
	MOVE("its write to a side or schedule topic"),

	/** It is being written to a dead-letter topic, or to the topic of another lane. */
	DEAD_LETTER("its write to a dead-letter or forward topic"),

	/** This instance does not serve its lane. */
	FOREIGN_LANE("an instance that serves its lane"),

	/** The last owner of its partition has crashed, so records run one at a time. */
	SUSPECT("its turn to run alone after a crash"),

	/**
	 * An adopted listener (a plain {@code @KafkaListener} that runs as a queue) has
	 * returned, and finishes the record on another thread.
	 */
	RESULT("the result or acknowledgement of its listener"),

	/**
	 * The partition has moved here while the former owner was still running the record.
	 */
	HANDOVER("the end of its call on the former owner of its partition"),

	/** Its handler has started, and waits for a permit of the connection pool. */
	CONNECTION("its share of the database connections"),

	/** It is older than {@code max-age}, but may be a duplicate. */
	INBOX("the inbox to say whether it was processed"),

	/** A later version of Queue Starter has written the record in an unknown format. */
	UNREADABLE("a version that can read it"),

	/**
	 * An instance of a later version reports a reason that this version does not know.
	 */
	UNKNOWN("something that only a later version knows");

	private final String text;

	WaitReason(String text) {
		this.text = text;
	}

	static WaitReason of(Obstacle obstacle) {
		return switch (obstacle) {
			case PAUSE, PARTITION_PAUSE, SCOPE_PAUSE -> PAUSE;
			case KEY -> KEY;
			case CALL -> CALL;
			case OUTAGE -> OUTAGE;
			case SCOPE_SLOTS, SCOPE_DELAY, BUSY, SILENCE, BRIEF_SILENCE -> TENANT;
			case RATE, SCOPE_RATE -> RATE;
			case SLOT, HANGING -> SLOT;
		};
	}

	/** Whether the gate may park a record for this reason. */
	boolean isOfGate() {
		return this == PAUSE || this == OUTAGE || this == TENANT || this == SLOT;
	}

	/**
	 * Whether an operator's retry would always leave a record waiting for the same
	 * reason.
	 */
	public boolean outlastsRetry() {
		return switch (this) {
			case RETRY, RETRY_AFTER, SCHEDULE, ZONE, RESULT, CONNECTION, MOVE, DEAD_LETTER, SUSPECT -> false;
			default -> true;
		};
	}

	/**
	 * The reason for operators.
	 * @return the words after "waits for"
	 */
	public String text() {
		return this.text;
	}

}
