package io.queuestarter.internal.control.browse.scan;

/**
 * How a scan continues after a dead letter.
 */
public enum ScanDecision {

	/** Continue with the next record. */
	NEXT,

	/** Stop the scan. */
	STOP

}
