package io.queuestarter.internal.engine.failure;

import java.sql.SQLException;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionSystemException;

import io.queuestarter.internal.engine.handler.Failures;

/**
 * Finds the errors that libraries keep outside the chain of causes, because they may
 * reveal an outage. These are suppressed exceptions, the next {@code SQLException}, and
 * the error that a failed rollback has replaced.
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
			.flatMap((cause) -> Stream.concat(Stream.ofNullable(replacedBy(cause)), Stream.of(cause.getSuppressed())))
			.limit(MAX_ERRORS);
	}

	private static @Nullable Throwable replacedBy(Throwable error) {
		if (error instanceof TransactionSystemException rollback) {
			return rollback.getApplicationException();
		}
		return (error instanceof SQLException statement) ? statement.getNextException() : null;
	}

}
