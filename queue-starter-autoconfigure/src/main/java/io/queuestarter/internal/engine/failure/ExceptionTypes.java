package io.queuestarter.internal.engine.failure;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Classifies an exception by the reason that its dead letter would have: {@code OUTAGE},
 * {@code NOT_RETRYABLE}, or {@code RETRIES_EXHAUSTED} for an ordinary failure.
 * <p>
 * The exception and its causes are checked against a table of types, and the closest
 * match in a class hierarchy wins. So an {@code IOException} is an outage, but its
 * subclass {@code FileNotFoundException} is not. Types are compared by name, so their
 * libraries are optional. Unless that finds an outage or a type that is never retried, it
 * is an outage if the exception or a cause reports {@link Trouble} that passes.
 * <em>Immutable, thread-safe.</em>
 */
public final class ExceptionTypes {

	/**
	 * Add no type here. Each one outranks a wider type in {@code dlq-for}, and
	 * applications rely on which do.
	 */
	private static final List<String> OUTAGES = List.of(
	// @formatter:off
		"java.io.IOException",
		"java.nio.channels.UnresolvedAddressException",
		"java.sql.SQLNonTransientConnectionException",
		"java.sql.SQLRecoverableException",
		"java.sql.SQLTransientException",
		"java.util.concurrent.TimeoutException",
		"feign.FeignException$FeignServerException",
		"feign.FeignException$TooManyRequests",
		"feign.RetryableException",
		"io.github.resilience4j.circuitbreaker.CallNotPermittedException",
		"io.grpc.StatusException",
		"io.grpc.StatusRuntimeException",
		"io.queuestarter.QueueBusyException",
			"kotlinx.coroutines.TimeoutCancellationException",
		"org.apache.kafka.common.errors.RetriableException",
		"org.springframework.dao.DataAccessResourceFailureException",
		"org.springframework.dao.RecoverableDataAccessException",
		"org.springframework.dao.TransientDataAccessException",
		"org.springframework.transaction.CannotCreateTransactionException",
		"org.springframework.web.client.HttpClientErrorException$TooManyRequests",
		"org.springframework.web.client.HttpServerErrorException",
		"org.springframework.web.client.ResourceAccessException",
		"org.springframework.web.reactive.function.client.WebClientRequestException",
		"org.springframework.web.reactive.function.client.WebClientResponseException");
	// @formatter:on

	private static final List<String> NEVER_RETRIED = List.of("io.queuestarter.push.BadRecordException");

	/** Subclasses of {@code IOException} that mean bad data, not an outage. */
	private static final List<String> BAD_DATA = List.of(
	// @formatter:off
		"com.fasterxml.jackson.core.JacksonException",
		"com.google.protobuf.InvalidProtocolBufferException",
		"java.io.CharConversionException",
		"java.io.FileNotFoundException",
		"java.io.ObjectStreamException",
		"java.io.UTFDataFormatException",
		"java.io.UnsupportedEncodingException",
		"java.net.MalformedURLException",
		"java.nio.charset.CharacterCodingException",
		"java.nio.file.FileSystemException",
		"java.util.zip.ZipException");
	// @formatter:on

	/** Types of the table that mean an outage only if their status does. */
	private static final Set<String> WITH_STATUS = Set.of("io.grpc.StatusException", "io.grpc.StatusRuntimeException",
			"org.springframework.web.reactive.function.client.WebClientResponseException");

	private final Map<String, DeadLetterReason> types = new HashMap<>();

	private final Set<String> outageFor;

	private final Set<String> dlqFor;

	/**
	 * Creates a table.
	 * @param outageFor names of additional types that mean an outage
	 * @param dlqFor names of types that are never retried
	 */
	public ExceptionTypes(Collection<String> outageFor, Collection<String> dlqFor) {
		OUTAGES.forEach((type) -> this.types.put(type, DeadLetterReason.OUTAGE));
		BAD_DATA.forEach((type) -> this.types.put(type, DeadLetterReason.RETRIES_EXHAUSTED));
		NEVER_RETRIED.forEach((type) -> this.types.put(type, DeadLetterReason.NOT_RETRYABLE));
		outageFor.forEach((type) -> this.types.put(type, DeadLetterReason.OUTAGE));
		dlqFor.forEach((type) -> this.types.put(type, DeadLetterReason.NOT_RETRYABLE));
		this.outageFor = OrderedCopy.of(outageFor);
		this.dlqFor = OrderedCopy.of(dlqFor);
	}

	/** Whether the type of an exception is never retried, whatever its causes are. */
	boolean isInDlqFor(Throwable error) {
		return isAmong(this.dlqFor, error);
	}

	/** Whether the exception or one of its causes has a type of {@code outage-for}. */
	private boolean hasCauseInOutageFor(Throwable error) {
		return Failures.chain(error).stream().anyMatch((cause) -> isAmong(this.outageFor, cause));
	}

	private static boolean isAmong(Set<String> types, Throwable error) {
		return Stream.<Class<?>>iterate(error.getClass(), Objects::nonNull, Class::getSuperclass)
			.map(Class::getName)
			.anyMatch(types::contains);
	}

	/** Reason for the dead letter if the record keeps failing with this exception. */
	DeadLetterReason reasonOf(Throwable error) {
		DeadLetterReason byType = Objects.requireNonNullElse(closest(error), DeadLetterReason.RETRIES_EXHAUSTED);
		return (byType == DeadLetterReason.RETRIES_EXHAUSTED && troubleAmongCauses(error).passes())
				? DeadLetterReason.OUTAGE : byType;
	}

	/**
	 * Whether the exception, a cause or a hidden error says that a service gets too many
	 * calls.
	 */
	static boolean isThrottling(Throwable error) {
		return Stream.concat(Stream.of(error), HiddenCauses.of(error))
			.anyMatch((each) -> troubleAmongCauses(each) == Trouble.THROTTLED);
	}

	private static Trouble troubleAmongCauses(Throwable error) {
		return Failures.chain(error).stream().map(Trouble::of).reduce(Trouble.UNKNOWN, Trouble::or);
	}

	/**
	 * The reason of the closest match, or null if the table has neither the exception nor
	 * a cause.
	 */
	private @Nullable DeadLetterReason closest(Throwable error) {
		DeadLetterReason reason = null;
		int minSteps = Integer.MAX_VALUE;
		for (Throwable current : Failures.chain(error)) {
			int steps = 0;
			for (Class<?> type = current.getClass(); type != null && steps < minSteps; type = type.getSuperclass()) {
				DeadLetterReason found = reasonOf(type.getName(), current);
				if (found != null) {
					reason = found;
					minSteps = steps;
				}
				steps++;
			}
		}
		return reason;
	}

	/**
	 * The reason for an exception that a handler has thrown. If no cause is in the table,
	 * suppressed and replaced exceptions are checked for an outage, too.
	 */
	DeadLetterReason reasonInHandler(Throwable error) {
		boolean hidesOutage = closest(error) == null
				&& HiddenCauses.of(error).anyMatch((hidden) -> reasonOfCauses(hidden) == DeadLetterReason.OUTAGE);
		return hidesOutage ? DeadLetterReason.OUTAGE : reasonOfCauses(error);
	}

	/**
	 * The reason by the table, except that an {@code IOException} of a decoder is no
	 * outage, because a handler may decode the record's bytes itself.
	 */
	private DeadLetterReason reasonOfCauses(Throwable error) {
		DeadLetterReason reason = reasonOf(error);
		boolean isBadData = reason == DeadLetterReason.OUTAGE && !hasCauseInOutageFor(error)
				&& Failures.chain(error).stream().anyMatch(ReadFailures::isDecoderError);
		return isBadData ? DeadLetterReason.RETRIES_EXHAUSTED : reason;
	}

	/**
	 * Whether a record could not be decoded or converted because of an outage. An I/O
	 * error about corrupt bytes is no outage, unless its type is in {@code outageFor}.
	 * The failure of a schema registry is an outage even if its type is not in the table.
	 */
	boolean isOutageWhileReading(Throwable error) {
		List<Throwable> chain = Failures.chain(error);
		return switch (reasonOf(error)) {
			case OUTAGE -> hasCauseInOutageFor(error) || chain.stream().noneMatch(ReadFailures::isCorruptData);
			case NOT_RETRYABLE -> false;
			default -> chain.stream().anyMatch(ReadFailures::isRegistryFailure);
		};
	}

	/**
	 * What one type in the hierarchy of an exception means, or null if it says nothing.
	 */
	private @Nullable DeadLetterReason reasonOf(String type, Throwable error) {
		DeadLetterReason reason = this.types.get(type);
		if (reason == null && type.equals(SQLException.class.getName()) && SqlStates.isUnavailable(error)) {
			return DeadLetterReason.OUTAGE;
		}
		if (reason != DeadLetterReason.OUTAGE || !WITH_STATUS.contains(type)) {
			return reason;
		}
		return switch (Trouble.of(error)) {
			case PASSING, THROTTLED -> reason;
			case PERMANENT -> DeadLetterReason.RETRIES_EXHAUSTED;
			case UNKNOWN -> null;
		};
	}

}
