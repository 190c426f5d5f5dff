package io.queuestarter.internal.engine.failure;

import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/**
 * Finds out why a record could not be deserialized, where the type of the exception does
 * not show it. An {@link IOException}, for example, can mean corrupt bytes, which are
 * dead-lettered, or a schema registry that is down, which is an outage.
 */
final class ReadFailures {

	/** Libraries that report bad bytes with a plain {@link IOException}. */
	private static final Pattern DECODERS = Pattern
		.compile("^(org\\.apache\\.avro|net\\.jpountz|org\\.xerial\\.snappy|com\\.github\\.luben)\\.");

	/** Matches the classes in a stack trace that do network I/O. */
	private static final Pattern NETWORK = Pattern.compile("\\.net\\.|\\.nio\\.ch\\.|(?i:http)");

	/** HTTP statuses below 500 that do not depend on the record. */
	private static final Set<Integer> REFUSALS = Set.of(401, 403, 408, 429);

	private ReadFailures() {
	}

	/** Whether an I/O error is about the record's bytes, such as a truncated value. */
	static boolean isCorruptData(Throwable error) {
		if (!(error instanceof IOException)) {
			return false;
		}
		List<String> frames = Stream.of(error.getStackTrace()).map(StackTraceElement::getClassName).toList();
		return !frames.isEmpty() && frames.stream().noneMatch(NETWORK.asPredicate())
				&& (error instanceof EOFException || DECODERS.matcher(frames.get(0)).find());
	}

	/**
	 * Whether a known decoding library has reported corrupt bytes. This stricter test is
	 * for exceptions of a handler, where an {@link EOFException} may also come from a
	 * file or stream.
	 */
	static boolean isDecoderError(Throwable error) {
		return error instanceof IOException && Stream.of(error.getStackTrace())
			.limit(1)
			.map(StackTraceElement::getClassName)
			.anyMatch(DECODERS.asPredicate()) && isCorruptData(error);
	}

	/** Whether a schema registry has failed or refused, whatever the record is. */
	static boolean isRegistryFailure(Throwable error) {
		if (error instanceof AuthenticationException || error instanceof AuthorizationException
				|| error instanceof InvalidConfigurationException) {
			return true;
		}
		return error.getClass().getSimpleName().equals("RestClientException")
				&& Accessors.read(error, "status") instanceof Integer status
				&& (status >= 500 || REFUSALS.contains(status));
	}

}
