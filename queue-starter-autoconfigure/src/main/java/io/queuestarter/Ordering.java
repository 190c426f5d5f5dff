package io.queuestarter;

/**
 * Which records of a queue run in parallel.
 * <p>
 * With any ordering but {@link #UNORDERED}, a record starts once the record before it is
 * settled. Retries therefore keep the order. No attempt starts while an earlier call of
 * its key still runs, even if that call has timed out. An operator's {@code skip} ends
 * that wait.
 * <p>
 * A failing or unreadable record holds its key, and is retried until it succeeds. It is
 * dead-lettered only if code, a setting such as {@code retry.max-attempts} or an operator
 * asks for that, if it kills the process, or before retention would delete a waiting
 * record. Adopted listeners have the retry limits of an unordered queue.
 * <p>
 * In a rebalance or shutdown, an instance keeps a partition until its calls have
 * returned, for as long as the group and the shutdown allow. Unsettled records then run
 * again in order.
 * <p>
 * Merged dead letters run before the waiting records of their keys. A merge leaves out a
 * letter if a later record of its key has finished.
 *
 * @since 0.1.0
 */
public enum Ordering {

	/**
	 * All records run in parallel, up to {@code max-in-flight}.
	 */
	UNORDERED,

	/**
	 * Records with the same key run one at a time, in offset order, per partition.
	 * Different keys run in parallel. Keys are compared as bytes. The records without a
	 * key count as one key of their partition.
	 */
	KEY,

	/**
	 * Records of a partition run one at a time, in offset order. Partitions run in
	 * parallel.
	 */
	PARTITION,

	/**
	 * As {@link #KEY}, but a record that waits, for its turn or for a retry, ends as
	 * <em>superseded</em> once a newer record of its key has been read. A running call is
	 * not interrupted, and the newest record of each key runs last. Records without a key
	 * are never superseded, and neither are those of another lane or tenant. A scheduled
	 * record or a merged dead letter supersedes none.
	 * <p>
	 * Startup refuses this ordering with a setting that may keep the newest record from
	 * the handler: a filter, an interceptor, an inbox or {@code max-age}.
	 */
	LATEST

}
