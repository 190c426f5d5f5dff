package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception.HeaderListSizeException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.spring.push.Answer.Verdict;

/**
 * Maps the status of a gRPC call to what it means for the pushed record. The mapping
 * follows uForwarder, Uber's Kafka consumer proxy.
 */
final class GrpcAnswers {

	private static final Metadata.Key<String> PUSHBACK = Metadata.Key.of("grpc-retry-pushback-ms",
			Metadata.ASCII_STRING_MARSHALLER);

	private static final Metadata.Key<String> ACTION = Metadata.Key.of(Answer.ACTION, Metadata.ASCII_STRING_MARSHALLER);

	/**
	 * No status code means "too large", so this matches the error texts of gRPC's
	 * libraries.
	 */
	private static final Pattern TOO_LARGE = Pattern.compile(
			"(?i)message (after decompression )?larger than max|message exceeds (the )?maximum|header size exceeded|metadata size exceeds|HTTP status code 4(13|31)");

	private GrpcAnswers() {
	}

	/**
	 * Returns the meaning of a status. A service asks for a retry with {@code
	 * RESOURCE_EXHAUSTED}. But gRPC's libraries also use that code for a message that is
	 * too large, which no retry can fix, and for a connection that was closed after too
	 * many pings, which says nothing about the record.
	 * @param call method and host, for the text
	 * @param headers those of the response, or {@code null} if the service has begun
	 * none. With a response, "too large" refers to it, not to the record
	 */
	static Answer of(String call, Status status, @Nullable Metadata headers, Metadata trailers) {
		String wait = trailers.get(PUSHBACK);
		String description = Objects.toString(status.getDescription(), "")
				+ ((status.getCause() != null) ? " (" + status.getCause() + ")" : "");
		boolean isAboutResponse = headers != null
				|| (status.getCause() instanceof HeaderListSizeException size && size.duringDecode());
		boolean isTooLarge = !isAboutResponse && TOO_LARGE.matcher(description).find();
		Verdict verdict = switch (status.getCode()) {
			case OK, ALREADY_EXISTS -> Verdict.DONE;
			case NOT_FOUND, INVALID_ARGUMENT, FAILED_PRECONDITION, ABORTED, OUT_OF_RANGE, DATA_LOSS ->
				Verdict.BAD_RECORD;
			case RESOURCE_EXHAUSTED -> isTooLarge ? Verdict.BAD_RECORD
					: description.contains("too_many_pings") ? Verdict.FAILED : Verdict.RETRY;
			case DEADLINE_EXCEEDED -> Verdict.RETRY;
			case UNAUTHENTICATED -> Verdict.UNAUTHORIZED;
			case UNAVAILABLE -> (wait != null) ? Verdict.BUSY : Verdict.FAILED;
			default -> isTooLarge ? Verdict.BAD_RECORD : Verdict.FAILED;
		};
		String text = call + " answered " + status.getCode() + (description.isEmpty() ? "" : ": " + description);
		Duration delay = (wait != null && wait.matches("[0-9]{1,9}")) ? Duration.ofMillis(Long.parseLong(wait)) : null;
		List<String> actions = new ArrayList<>();
		addActions(headers, actions);
		addActions(trailers, actions);
		return new Answer(verdict, text, delay).withAction(actions);
	}

	private static void addActions(@Nullable Metadata metadata, List<String> actions) {
		Iterable<String> values = (metadata != null) ? metadata.getAll(ACTION) : null;
		if (values != null) {
			values.forEach(actions::add);
		}
	}

}
