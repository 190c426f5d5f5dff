package io.queuestarter.internal.engine.copies;

import java.util.regex.Pattern;

import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;

/**
 * Recognizes the producer errors that concern a single record instead of its topic. If a
 * broker refuses one record, it refuses the whole batch and names that record, so the
 * other records fail too, although they are valid.
 */
public final class WriteErrors {

	private static final Pattern TIMESTAMP = Pattern.compile("Timestamp .* is out of range");

	private WriteErrors() {
	}

	/**
	 * Whether the record itself was refused, so that the topic may accept other records.
	 * A refused timestamp does not count, because all copies get theirs from this host's
	 * clock.
	 */
	public static boolean isRecordRefused(Throwable error) {
		return error instanceof InvalidRecordException && !isTimestampRefused(error);
	}

	/** Whether the timestamp is too far from the broker's clock. */
	public static boolean isTimestampRefused(Throwable error) {
		// If several records of a batch are refused, Kafka's client keeps only the
		// broker's text.
		return error instanceof InvalidTimestampException || (error instanceof InvalidRecordException
				&& TIMESTAMP.matcher(String.valueOf(error.getMessage())).find());
	}

	/**
	 * Whether a record failed only because another record of its batch was refused. It
	 * can be written again at once.
	 */
	public static boolean isOtherRecordRefused(Throwable error) {
		// The Kafka client has no exception class for this case.
		return error.getClass() == KafkaException.class
				&& String.valueOf(error.getMessage()).contains("part of a batch");
	}

}
