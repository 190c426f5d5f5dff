package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;
import java.time.format.DateTimeParseException;

import org.jspecify.annotations.Nullable;

/**
 * Where a source partition starts if it has no usable commit.
 *
 * @param maxAge the age of the oldest record that runs: zero for the end of the log, or
 * {@code null} if Kafka's client decides
 * @param isExplicit whether the application has asked to skip the older records
 */
public record OffsetReset(@Nullable Duration maxAge, boolean isExplicit) {

	/** Kafka's client decides. By default, the partition starts at its oldest record. */
	public static final OffsetReset BY_CLIENT = new OffsetReset(null, false);

	/**
	 * At its end, because a {@code @KafkaListener} that was adopted as a queue keeps
	 * Kafka's default.
	 */
	public static final OffsetReset DEFAULT_LATEST = new OffsetReset(Duration.ZERO, false);

	/** At its end, because the application has set {@code auto.offset.reset=latest}. */
	public static final OffsetReset EXPLICIT_LATEST = new OffsetReset(Duration.ZERO, true);

	private static final String BY_DURATION = "by_duration:";

	/**
	 * Reads a value of {@code auto.offset.reset}. An invalid value is left to Kafka's
	 * client, which refuses it.
	 */
	public static OffsetReset of(String value) {
		if (!value.startsWith(BY_DURATION)) {
			return value.equals("latest") ? EXPLICIT_LATEST : BY_CLIENT;
		}
		try {
			Duration age = Duration.parse(value.substring(BY_DURATION.length()));
			return age.isNegative() ? BY_CLIENT : new OffsetReset(age, true);
		}
		catch (DateTimeParseException ex) {
			return BY_CLIENT;
		}
	}

	/** Whether the queue, and not Kafka's client, chooses the first position. */
	public boolean skipsOldRecords() {
		return this.maxAge != null;
	}

	public boolean isLatest() {
		return Duration.ZERO.equals(this.maxAge);
	}

}
