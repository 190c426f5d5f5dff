package io.queuestarter.internal.engine.consumer.snapshot;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Why the watermark of a partition does not advance. The "first record" is the unsettled
 * record at the watermark. Meters, findings and the web page all use this classification,
 * so that they agree.
 */
public enum StallReason {

	/** An operator or the application has paused the partition or its first record. */
	PAUSE,

	/**
	 * The first record waits on purpose: for its scheduled time, a requested retry delay,
	 * its own zone, or with all records of its tenant.
	 */
	DELAY,

	/**
	 * Like {@link #DELAY}, but a limit also stops the later records from being fetched.
	 */
	BLOCKING_DELAY,

	/** The first record waits for the end of an outage. */
	OUTAGE,

	/** The first record waits for its turn, and has not failed. */
	BACKLOG,

	/** The first record has not failed, and its call is within its timeout. */
	RUNNING,

	/** The first record has failed, or cannot run here. */
	RECORD,

	/** No record is in memory, because a limit pauses fetching. */
	FETCH_LIMIT,

	/** No record is in memory, although the partition is fetched. */
	FETCH;

	/**
	 * Classifies a partition.
	 * @param head the first record, or {@code null} if none is in memory
	 * @param isLimited whether a limit, such as a full window, stops the fetching
	 * @param isPaused whether an operator or the application has paused the partition
	 */
	static StallReason of(@Nullable OpenRecord head, boolean isLimited, boolean isPaused) {
		if (head == null) {
			return isPaused ? PAUSE : isLimited ? FETCH_LIMIT : FETCH;
		}
		if (head.isInHealthyCall()) {
			return RUNNING;
		}
		WaitReason reason = head.waitsFor();
		if (head.waitsWithTenant() && reason != WaitReason.PAUSE) {
			return isLimited ? BLOCKING_DELAY : DELAY;
		}
		if (reason == null) {
			return RECORD;
		}
		return switch (reason) {
			case PAUSE -> PAUSE;
			case RETRY_AFTER, SCHEDULE, ZONE -> isLimited ? BLOCKING_DELAY : DELAY;
			case OUTAGE -> OUTAGE;
			case SLOT, RATE, TENANT, KEY, FETCH, CONNECTION -> (head.error() != null) ? RECORD : BACKLOG;
			case CALL, RETRY, MOVE, DEAD_LETTER, FOREIGN_LANE, SUSPECT, RESULT, HANDOVER, INBOX, UNREADABLE, UNKNOWN ->
				RECORD;
		};
	}

	/** Whether the partition counts as stuck, in the meter and on the web page. */
	public boolean isFault() {
		return this == RECORD || this == FETCH;
	}

	/** Whether the stall may last for any time without causing a finding. */
	public boolean isIntended() {
		return this == PAUSE || this == DELAY || this == RUNNING;
	}

}
