package io.queuestarter.internal.base.cluster;

import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.errors.UnsupportedForMessageFormatException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Compression of a copy. The source may have accepted a large record only because it was
 * compressed, and a consumer cannot tell how. So a copy that is too large is tried with
 * each in turn.
 */
public enum Compression {

	/** The compression that the application's producers use. */
	CONFIGURED,

	/** Usually the smallest. */
	ZSTD,

	/** Needs no native library, and some managed services accept no other. */
	GZIP;

	/**
	 * Whether a write failed for a reason that another compression may avoid: the copy is
	 * too large, or this compression is not available.
	 */
	public boolean isInsufficient(Throwable error) {
		if (error instanceof RecordTooLargeException || error instanceof RecordBatchTooLargeException) {
			return true;
		}
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
		return this != CONFIGURED && (cause instanceof UnsupportedCompressionTypeException
				|| cause instanceof UnsupportedForMessageFormatException || cause instanceof LinkageError
				|| cause instanceof ClassNotFoundException);
	}

	/**
	 * Returns the compression to try after a failed write, or {@code null} if no other
	 * can help.
	 */
	public @Nullable Compression after(Throwable error) {
		return (this != GZIP && isInsufficient(error) && clientLimit(error) == null) ? values()[ordinal() + 1] : null;
	}

	/**
	 * Finds the producer's own limit that a copy exceeds. Such a limit applies before
	 * compression.
	 * @return name of the property, or {@code null} if the error has another cause
	 */
	public static @Nullable String clientLimit(Throwable error) {
		// The Kafka client has no exception class for this case.
		String message = (error.getClass() == RecordTooLargeException.class) ? String.valueOf(error.getMessage()) : "";
		return Stream.of(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, ProducerConfig.BUFFER_MEMORY_CONFIG)
			.filter(message::contains)
			.findFirst()
			.orElse(null);
	}

	/**
	 * Whether an error may mean that a managed service does not offer the compression.
	 */
	static boolean mayBeRefused(Throwable cause) {
		return cause instanceof UnsupportedCompressionTypeException
				|| cause instanceof UnsupportedForMessageFormatException || cause instanceof InvalidRecordException
				|| cause instanceof InvalidRequestException || cause instanceof PolicyViolationException;
	}

}
