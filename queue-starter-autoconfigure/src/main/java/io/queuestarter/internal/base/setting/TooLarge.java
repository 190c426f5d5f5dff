package io.queuestarter.internal.base.setting;

/**
 * Action for a record that is too large for its dead-letter topic.
 */
public enum TooLarge {

	/** Keeps the record in memory and repeats the write periodically. */
	HOLD,

	/**
	 * Writes a stub with key and headers, but without the value. The full record stays in
	 * its original topic until it is deleted there.
	 */
	STUB

}
