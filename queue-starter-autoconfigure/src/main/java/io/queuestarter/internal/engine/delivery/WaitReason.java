package io.queuestarter.internal.engine.delivery;

import io.queuestarter.internal.engine.dispatch.Obstacle;

/**
 * What a record waits for that is neither running nor settled.
 */
public enum WaitReason {

	/** All slots are in use, or other records go first. */
	SLOT("a free slot"),

	/** The queue is ordered. */
	KEY("an earlier record of its key or partition"),

	/** The limit per second is used up. */
	RATE("the rate limit"),

	/** Its tenant has as many slots as one may have. */
	TENANT("the limit of its tenant"),

	/** An attempt has failed. */
	RETRY("its next attempt"),

	/** The handler has asked for a delay, or a delay was stored with the record. */
	RETRY_AFTER("the end of its retry delay"),

	/** Its circuit breaker is open. */
	OUTAGE("the end of an outage"),

	/** An operator or the application has paused its queue, lane or partition. */
	PAUSE("the end of a pause by an operator or the application"),

	/** The sender has set a time. */
	SCHEDULE("its scheduled time"),

	/** It comes from another zone. */
	ZONE("its own zone to process it"),

	/** Its content was dropped from memory. */
	FETCH("being fetched again"),

	/** It is being written to a side or schedule topic. */
	MOVE("its write to a side or schedule topic"),

	/** It is being written to a dead-letter topic, or to the topic of another lane. */
	DEAD_LETTER("its write to a dead-letter or forward topic"),

	/** This instance does not serve its lane. */
	FOREIGN_LANE("an instance that serves its lane"),

	/** The last owner of its partition has crashed, so records run one at a time. */
	SUSPECT("its turn to run alone after a crash"),

	/** An adopted listener has returned, and finishes the record on another thread. */
	RESULT("the result or acknowledgement of its listener"),

	/** Its partition has moved here while its call was running. */
	HANDOVER("the end of its call on the former owner of its partition"),

	/** A later version has written it. */
	UNREADABLE("a version that can read it"),

	/** An instance of a later version reports a reason that this one lacks. */
	UNKNOWN("something that only a later version knows");

	private final String text;

	WaitReason(String text) {
		this.text = text;
	}

	static WaitReason of(Obstacle obstacle) {
		return switch (obstacle) {
			case PAUSE -> PAUSE;
			case KEY -> KEY;
			case TENANT -> TENANT;
			case RATE -> RATE;
			case SLOT -> SLOT;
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
