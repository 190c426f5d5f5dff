package io.queuestarter.internal.engine.settle;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Logs failed attempts and what happens next. The first failure of each cause is logged
 * at once, repeated ones as a count. At DEBUG, the logger
 * {@code io.queuestarter.failures} logs every failure with its stack trace.
 * <em>Thread-safe.</em>
 */
final class FailureLog {

	/**
	 * Name of the logger of the other classes in this package. It must not change,
	 * because the manual names it.
	 */
	static final String SETTLE_LOGGER = "io.queuestarter.settle";

	private static final Logger LOGGER = LoggerFactory.getLogger("io.queuestarter.failures");

	/**
	 * Maximum number of tracked causes. When it is reached, all are forgotten, and are
	 * logged as new again.
	 */
	private static final int MAX_CAUSES = 100;

	private final String queue;

	private final LongSupplier nanoTime;

	private final Map<String, LogLimit> causes = new ConcurrentHashMap<>();

	FailureLog(String queue, LongSupplier nanoTime) {
		this.queue = queue;
		this.nanoTime = nanoTime;
	}

	/**
	 * Logs a failure.
	 * @param description what happened; the same text for all failures of one cause
	 * @param nextStep what happens to the record next
	 */
	void logFailure(Attempt attempt, String description, Throwable error, String nextStep) {
		if (this.causes.size() >= MAX_CAUSES) {
			this.causes.clear();
		}
		String decision = attempt.delivery().failures().lastDecision();
		String reason = (decision != null) ? " (" + decision + ")" : "";
		// The attempt is passed as text, because the log limit keeps its arguments in
		// memory until its next line.
		this.causes.computeIfAbsent(description + reason, (cause) -> new LogLimit(this.nanoTime))
			.warn(LOGGER, "Queue '{}': {} {}; {}", this.queue, attempt.toString(), description, nextStep + reason);
		try {
			LOGGER.debug("{}", attempt, error);
		}
		catch (Throwable ex) {
			LOGGER.debug("{} {}; its exception cannot be printed", attempt, description);
		}
	}

}
