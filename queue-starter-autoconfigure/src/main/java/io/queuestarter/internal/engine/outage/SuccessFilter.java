package io.queuestarter.internal.engine.outage;

import java.util.concurrent.atomic.AtomicInteger;

import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;

/**
 * Selects the successes that are reported to a circuit breaker, because a report costs
 * more than a quick handler. Our default breaker remembers its last 50 outcomes. Once all
 * of them are successes, a further success changes nothing, and can be left out.
 * <em>Thread-safe.</em>
 */
final class SuccessFilter {

	private static final int WINDOW = Circuits.DEFAULT.getSlidingWindowSize();

	private final boolean passesAll;

	/** Successes that it takes until the breaker's window holds nothing else. */
	private final AtomicInteger missing = new AtomicInteger(WINDOW);

	SuccessFilter(CircuitBreakerConfig config, OutageSettings settings) {
		this.passesAll = settings.reportsAllSuccesses() || !Circuits.DEFAULT.equals(config);
	}

	/** Notes a success, and returns whether it must be reported. */
	boolean passes() {
		return this.passesAll || (this.missing.get() > 0 && this.missing.getAndDecrement() > 0);
	}

	/** Call it after the breaker has taken a failure, or has emptied its window. */
	void windowChanged() {
		this.missing.set(WINDOW);
	}

}
