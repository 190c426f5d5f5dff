package io.queuestarter.internal.engine.consumer.host;

/**
 * Where a source partition starts if it has no usable commit.
 */
public enum OffsetReset {

	/** Kafka's client decides. By default, the partition starts at its oldest record. */
	BY_CLIENT,

	/**
	 * At its end, because a {@code @KafkaListener} that was adopted as a queue keeps
	 * Kafka's default.
	 */
	DEFAULT_LATEST,

	/** At its end, because the application has set {@code auto.offset.reset=latest}. */
	EXPLICIT_LATEST;

	public boolean isLatest() {
		return this != BY_CLIENT;
	}

}
