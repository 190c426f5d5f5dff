package io.queuestarter.internal.control.retention;

/**
 * A dead letter that was written because of retention.
 *
 * @param cause names the setting
 * @param topic the dead-letter topic
 * @param nanos when it was written
 * @param isOfKey whether it held its key, instead of waiting in a backlog
 */
record Letter(String cause, String topic, long nanos, boolean isOfKey) {

	/** What operators should know and do. */
	String explanation() {
		return this.isOfKey
				? "records that held their key were dead-lettered to '" + this.topic
						+ "' with the reason retention, so their keys have a gap. " + this.cause
						+ ". Fix what fails, and do not purge these letters unchecked: a merge counts one as superseded"
						+ " once Kafka has deleted its original, even if no later record has run"
				: "records that waited in a backlog were dead-lettered to '" + this.topic
						+ "' with the reason retention. " + this.cause
						+ ". End the pause or outage, or raise the rate, and then merge the letters";
	}

}
