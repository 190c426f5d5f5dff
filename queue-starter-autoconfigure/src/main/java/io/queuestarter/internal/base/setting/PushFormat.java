package io.queuestarter.internal.base.setting;

/**
 * How a push queue sends a record to its HTTP or gRPC endpoint.
 */
public enum PushFormat {

	/**
	 * As a CloudEvent in binary mode.
	 */
	CLOUD_EVENT,

	/** Only the record, without the attributes of a CloudEvent. */
	RAW

}
