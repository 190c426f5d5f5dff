package io.queuestarter.internal.engine.failure;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Reads the flags, labels and named codes of an exception, such as {@code isRetryable()},
 * MongoDB's {@code TransientTransactionError} or gRPC's {@code UNAVAILABLE}. A flag that
 * is false says nothing, because that is the default of many libraries.
 */
final class ErrorLabels {

	/** Its {@code isRetryable()} is true for every error. */
	private static final String AWS_SDK_1 = "com.amazonaws.AmazonClientException";

	private static final Pattern SEPARATORS = Pattern.compile("[-_ ]");

	private static final Pattern THROTTLED = words(
			"(Request|EC2)?Throttl(ed|ing)|TooManyRequests|RateLimit(ed|Exceeded)?|SlowDown|ServerBusy"
					+ "|(ProvisionedThroughput|RequestLimit|BandwidthLimit)Exceeded|(System)?Overloaded|ResourceExhausted");

	private static final Pattern PASSING = words(
			"(Transient|Retr[yi]able)(Transaction|Write)?|UnknownTransactionCommitResult"
					+ "|(Write|Transaction)Conflict|TransactionInProgress|PriorRequestNotComplete|RequestTimeout"
					+ "|(Service|Temporarily)Unavailable");

	/** Codes that hardly any enum has, unless it lists all those of gRPC. */
	private static final Set<String> ONLY_OF_GRPC = Set.of("DATA_LOSS", "DATALOSS", "UNIMPLEMENTED");

	private static final String EXHAUSTED = "RESOURCE_EXHAUSTED";

	private ErrorLabels() {
	}

	static Trouble troubleOf(Throwable error) {
		Trouble trouble = byFlags(error);
		for (Object value : Accessors.readAll(error, "errorlabels", "labels", "errorcode", "errorcodename", "code",
				"status", "statuscode", "reason", "awserrordetails", "cancellationreasons")) {
			for (Object label : (value instanceof Collection<?> labels) ? labels : List.of(value)) {
				trouble = trouble.or(byName(label))
					.or(byName(Accessors.read(label, "code")))
					.or(byName(Accessors.read(label, "errorcode")));
			}
		}
		return trouble;
	}

	private static Trouble byFlags(Throwable error) {
		if (Accessors.readAll(error, "throttlingexception", "throttling", "throttled", "ratelimited").contains(true)) {
			return Trouble.THROTTLED;
		}
		boolean isRetryable = Accessors
			.readAll(error, "retryable", "retriable", "retryableexception", "shouldretry", "canretry", "transient",
					"transienterror", "temporary")
			.contains(true);
		return (isRetryable && !AWS_SDK_1.equals(Accessors.declarerOf(error, "retryable"))) ? Trouble.PASSING
				: Trouble.UNKNOWN;
	}

	private static Trouble byName(@Nullable Object label) {
		if (label instanceof Enum<?> code) {
			if (isOfGrpc(code)) {
				return byName(code.name()).or(byGrpcCode(code));
			}
			return code.name().equals(EXHAUSTED) ? Trouble.UNKNOWN : byName(code.name());
		}
		String word = (label instanceof String text) ? SEPARATORS.matcher(text).replaceAll("") : "";
		return THROTTLED.matcher(word).matches() ? Trouble.THROTTLED
				: PASSING.matcher(word).matches() ? Trouble.PASSING : Trouble.UNKNOWN;
	}

	/**
	 * In other enums, it may be a product that is UNAVAILABLE, an order that is ABORTED,
	 * or a voucher that is RESOURCE_EXHAUSTED.
	 */
	private static boolean isOfGrpc(Enum<?> code) {
		List<String> names = Stream.<Enum<?>>of(code.getDeclaringClass().getEnumConstants()).map(Enum::name).toList();
		return names.contains(EXHAUSTED) && names.stream().anyMatch(ONLY_OF_GRPC::contains);
	}

	private static Trouble byGrpcCode(Enum<?> code) {
		return switch (code.name()) {
			case "UNAVAILABLE", "DEADLINE_EXCEEDED", "ABORTED" -> Trouble.PASSING;
			// A client wraps its own errors in these.
			case "UNKNOWN", "INTERNAL", "CANCELLED", "UNAUTHENTICATED" -> Trouble.UNKNOWN;
			default -> Trouble.PERMANENT;
		};
	}

	private static Pattern words(String words) {
		return Pattern.compile("(" + words + ")(Exception|Error)?", Pattern.CASE_INSENSITIVE);
	}

}
