package io.queuestarter.internal.engine.delivery;

/**
 * State of a record in the queue.
 */
public enum DeliveryState {

	/** Waits for a slot. */
	QUEUED,

	/** The handler runs, or its asynchronous result is awaited. */
	IN_FLIGHT,

	/** The attempt did not succeed; the queue decides whether to retry or dead-letter. */
	DECIDED,

	/** Waits for something other than a slot; see {@link WaitReason}. */
	BACKOFF,

	/** Is being written to another topic. */
	DEAD_LETTERING,

	/** A write to another topic failed; waits for the next write. */
	DEAD_LETTER_HELD,

	/** Is settled; the watermark can advance. */
	SETTLED,

	/** Was written to another topic and is settled here; the watermark can advance. */
	REDIRECTED,

	/**
	 * Was released unsettled, because its partition was revoked or the queue stopped.
	 * Kafka delivers the record again.
	 */
	LET_GO

}
