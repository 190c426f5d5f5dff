package io.queuestarter.setting;

/**
 * How a record is sent.
 */
public enum PushFormat {

	/**
	 * As a CloudEvent in binary mode.
	 */
	CLOUD_EVENT,

	/**
	 * Only the record.
	 */
	RAW

}
