package io.queuestarter.internal.control.jobs.model;

/**
 * What a job does with dead letters.
 */
public enum JobAction {

	/** Sends them to the handler or a topic, to be processed again. */
	MERGE,

	/** Processes one of them again with a changed value or changed headers. */
	REPLAY,

	/** Deletes them or marks them as resolved. */
	PURGE

}
