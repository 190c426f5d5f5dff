package io.queuestarter.internal.base.setting;

/**
 * What happens to records whose lane this instance does not serve.
 */
public enum Foreign {

	/** They count as settled, because another consumer group serves them. */
	SKIP,

	/**
	 * They stay unsettled and hold the watermark until an instance that serves them owns
	 * the partition.
	 */
	HOLD,

	/** They are dead-lettered. */
	DEAD_LETTER,

	/** They are forwarded to a topic per lane. */
	FORWARD

}
