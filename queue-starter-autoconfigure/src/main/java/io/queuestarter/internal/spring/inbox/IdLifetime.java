package io.queuestarter.internal.spring.inbox;

import java.time.Duration;

/**
 * How long one queue needs its ids.
 *
 * @param owner identifies the queue among all that share a table
 * @param age the age up to which ids are kept
 * @param isConfigured whether the application has set that age
 * @param reason completes "because" in the log
 */
public record IdLifetime(String owner, Duration age, boolean isConfigured, String reason) {

	/** The time for which ids are kept at least, unless the application has set one. */
	static final Duration USUAL = Duration.ofDays(14);

	/** Stands for no limit. */
	static final Duration UNLIMITED = Duration.ofDays(99_999);

	private static final String OF_OLDEST_RECORD = "\noldest record";

	/** A second lifetime of a queue, which ends when Kafka deletes that record. */
	static IdLifetime ofOldestRecord(String owner, Duration age, String reason) {
		return new IdLifetime(owner + OF_OLDEST_RECORD, age, false, reason);
	}

	/** Whether it replaces a longer lifetime that its owner has stored before. */
	boolean replacesLonger() {
		return this.isConfigured || this.owner.endsWith(OF_OLDEST_RECORD);
	}

}
