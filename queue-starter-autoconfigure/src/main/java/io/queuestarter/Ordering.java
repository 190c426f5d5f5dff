package io.queuestarter;

/**
 * Which records of a queue run in parallel.
 * <p>
 * With {@link #KEY} and {@link #PARTITION}, a record starts once the record before it is
 * settled. Retries therefore keep the order.
 * <p>
 * After a revocation, unsettled records run again in order. If the partition returns to
 * the same instance, they first wait for handlers that still run. They do not wait for a
 * stuck handler whose slot was released ({@code dispatch.grace}).
 * <p>
 * Merged records run in the order of the dead-letter topic.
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
	PARTITION

}
