package io.queuestarter.internal.engine.failure;

import java.util.stream.Stream;

import io.queuestarter.internal.engine.handler.Failures;

/**
 * Finds the errors that libraries keep outside the chain of causes, because they may
 * reveal an outage. These are suppressed exceptions, the next {@code SQLException}, the
 * linked exception of JMS, the errors of single mails, and the error that a failed
 * rollback has replaced.
 */
final class HiddenCauses {

	/**
	 * Limits the search, because a JDBC batch may have an error for each of its
	 * statements.
	 */
	private static final int MAX_ERRORS = 20;

	private HiddenCauses() {
	}

	static Stream<Throwable> of(Throwable error) {
		return Failures.chain(error)
			.stream()
			.flatMap((cause) -> Stream.concat(keptBy(cause), Stream.of(cause.getSuppressed())))
			.limit(MAX_ERRORS);
	}

	private static Stream<Throwable> keptBy(Throwable error) {
		return Accessors.readAll(error, "applicationexception", "nextexception", "linkedexception", "messageexceptions")
			.stream()
			.flatMap((kept) -> (kept instanceof Object[] several) ? Stream.of(several) : Stream.of(kept))
			.filter(Throwable.class::isInstance)
			.map(Throwable.class::cast);
	}

}
