package io.queuestarter.internal.spring.inbox;

import java.util.List;

import io.queuestarter.QueuePartialCommitException;

/**
 * What the inbox needs to know about one record of a handler call.
 */
public interface InboxRecord {

	/**
	 * Its own id, and for a record from an outbox possibly a second, which it shares with
	 * its dead letter. The record is a duplicate unless all of them are new.
	 */
	List<String> ids();

	/**
	 * The id that the inbox has in addition while the record's work after the commit is
	 * not known to be done.
	 */
	String unfinishedId();

	/** Whether this is a retry or a merge, or a former owner may have run it. */
	boolean hasFailedBefore();

	/** Whether its attempt has timed out or was cancelled. */
	boolean isCutOff();

	/** Leaves the record out of the call, because it was processed before. */
	void skip();

	/** Leaves the record out of the call, and fails it for good. */
	void reject(QueuePartialCommitException error);

}
