package io.queuestarter.internal.engine.failure;

import java.util.Set;
import java.util.regex.Pattern;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.handler.Failures;

/**
 * Recognizes exceptions with which a full or closing resource of the application, such as
 * an executor or a connection pool, refuses a call. Such a refusal is not the fault of
 * the record, so it does not count as an attempt. Types are compared by name, so their
 * libraries are optional.
 */
final class BusyResources {

	private static final String CANCELLED_SCOPE = "kotlinx.coroutines.JobCancellationException";

	/**
	 * Subclasses match, too, such as those of {@code RejectedExecutionException} in
	 * Spring and Reactor.
	 */
	private static final Set<String> TYPES = Set.of(
	// @formatter:off
			"java.util.concurrent.RejectedExecutionException",
			"java.nio.channels.ShutdownChannelGroupException",
			"io.github.resilience4j.bulkhead.BulkheadFullException",
			"io.github.resilience4j.ratelimiter.RequestNotPermitted",
			"kotlinx.coroutines.channels.ClosedSendChannelException",
			"org.springframework.beans.factory.BeanCreationNotAllowedException",
			"reactor.core.Exceptions$OverflowException",
			"reactor.pool.PoolAcquirePendingLimitException",
			"reactor.pool.PoolAcquireTimeoutException",
			"reactor.pool.PoolShutdownException",
			CANCELLED_SCOPE);
			// @formatter:on

	/** Package prefix of Reactor Netty's shaded copy of Reactor's pool. */
	private static final String SHADED = "reactor.netty.internal.shaded.";

	/**
	 * Messages of refusals that are a plain {@code IllegalStateException}: from the JDK's
	 * queues and timers, Spring's context and concurrency throttle, and Reactor's sinks.
	 */
	private static final Pattern ILLEGAL_STATES = Pattern.compile("(Queue|Deque) full|Timer already cancelled\\."
			+ "|org\\.springframework\\.\\S+ has been closed already|Currently no invocations allowed.*"
			+ "|Sink emission failed with FAIL_(OVERFLOW|NON_SERIALIZED|TERMINATED|CANCELLED)|Spec\\. Rule 1\\.3 .*");

	private BusyResources() {
	}

	static boolean isAmongCauses(Throwable error) {
		return Failures.chain(error).stream().anyMatch(BusyResources::isRefusal);
	}

	static boolean isRefusal(Throwable error) {
		for (Class<?> type = error.getClass(); type != null; type = type.getSuperclass()) {
			if (TYPES.contains(type.getName().replace(SHADED, ""))) {
				return true;
			}
		}
		return error instanceof IllegalStateException
				&& ILLEGAL_STATES.matcher(String.valueOf(Errors.messageOf(error))).matches();
	}

	/**
	 * Whether a Kotlin coroutine scope was cancelled. The cause of such an exception is
	 * the failure of an earlier record, and says nothing about the current record.
	 */
	static boolean isCancelledScope(Throwable error) {
		return error.getClass().getName().equals(CANCELLED_SCOPE);
	}

	/** Describes a refusal for the log, with a hint on how to avoid it. */
	static String describe(Throwable error) {
		return Errors.describe(error)
				+ (isCancelledScope(error) ? " (without a SupervisorJob, the first failure cancels a scope for good)"
						: " (a lower dispatch.max-in-flight or dispatch.rate.records avoids that)");
	}

}
