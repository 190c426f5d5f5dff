package io.queuestarter;

import java.time.Instant;
import java.util.Set;

/**
 * Remembers which records were processed, in the transaction of their handler. A record
 * that is delivered again is then settled without a call. <em>Must be thread-safe.</em>
 * <p>
 * By default, the starter uses a table in the database of the application. Define a bean
 * of this type to use another store. It must take part in the transactions of the
 * application's transaction manager. If a handler commits such a store on the way and
 * then fails, its record is dead-lettered with a {@link QueuePartialCommitException}.
 *
 * @since 0.1.0
 */
public interface QueueInbox {

	/**
	 * Adds the ids of records in the transaction of the calling thread. If another open
	 * transaction has added one of them, waits until that transaction ends.
	 * @param ids identities of the records, as in {@link QueueContext#id()}. A record
	 * that was sent through an outbox has a second id if its queue has a dead-letter
	 * listener.
	 * @return the ids that were added now; the others were processed before. If the
	 * result is empty, or has only one of a record's two ids, the caller rolls the
	 * transaction back.
	 */
	Set<String> add(Set<String> ids);

	/**
	 * Removes some of the records that are older than a time. The queue calls it until
	 * nothing is left to remove.
	 * @param time the time
	 * @return number of removed records
	 */
	int removeBefore(Instant time);

}
