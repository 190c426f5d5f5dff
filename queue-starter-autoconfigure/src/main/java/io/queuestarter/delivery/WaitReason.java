package io.queuestarter.delivery;

import io.queuestarter.dispatch.Obstacle;

/**
 * What a record waits for that is neither running nor settled.
 */
public enum WaitReason {

	/** All slots are in use, or other records go first. */
	SLOT("a free slot", false),

	/** The queue is ordered. */
	KEY("an earlier record of its key or partition", false),

	/** The limit per second is used up. */
	RATE("the rate limit", false),

	/** Its tenant has as many slots as one may have. */
	TENANT("the limit of its tenant", false),

	/** An attempt has failed. */
	RETRY("its next attempt", false),

	/** The handler has asked for a delay, or a delay was stored with the record. */
	RETRY_AFTER("the end of its retry delay", true),

	/** Its circuit breaker is open. */
	OUTAGE("the end of an outage", false),

	/** An operator or the application has paused its queue, lane or partition. */
	PAUSE("the end of a pause by an operator or the application", true),

	/** The sender has set a time. */
	SCHEDULE("its scheduled time", true),

	/** It comes from another zone. */
	ZONE("its own zone to process it", true),

	/** Its content was dropped from memory. */
	FETCH("being fetched again", false),

	/** It is being written to a side or schedule topic. */
	MOVE("its write to a side or schedule topic", false),

	/** It is being written to a dead-letter topic, or to the topic of another lane. */
	DEAD_LETTER("its write to a dead-letter or forward topic", false),

	/** This instance does not serve its lane. */
	FOREIGN_LANE("an instance that serves its lane", false),

	/** The last owner of its partition has crashed, so records run one at a time. */
	SUSPECT("its turn to run alone after a crash", false),

	/** A later version has written it. */
	UNREADABLE("a version that can read it", false),

	/** An instance of a later version reports a reason that this one lacks. */
	UNKNOWN("something that only a later version knows", false);

	private final String text;

	private final boolean isIntended;

	WaitReason(String text, boolean isIntended) {
		this.text = text;
		this.isIntended = isIntended;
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

	/**
	 * Whether somebody has asked for the wait.
	 * @return {@code true} if such a record is not stuck
	 */
	public boolean isIntended() {
		return this.isIntended;
	}

}
