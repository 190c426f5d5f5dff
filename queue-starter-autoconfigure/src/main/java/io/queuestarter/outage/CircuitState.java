package io.queuestarter.outage;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * State of a circuit breaker.
 *
 * @param name name of the circuit breaker
 * @param paused whether its records are paused
 * @param since start of the pause, or {@code null}
 * @param reason last failure before the pause, or {@code null}
 * @param state state of the Resilience4j circuit breaker; deprecated in favor of
 * {@code paused}
 * @param budget records that failures may dead-letter now, which is none or any number;
 * deprecated in favor of {@code paused}
 */
public record CircuitState(String name, boolean paused, @Nullable Instant since, @Nullable String reason, String state,
		long budget) {

	public CircuitState(String name, boolean paused, @Nullable Instant since, @Nullable String reason) {
		this(name, paused, since, reason, paused ? "OPEN" : "CLOSED", paused ? 0 : Integer.MAX_VALUE);
	}

	/**
	 * Returns a copy with another {@code state}.
	 * @param current state of the Resilience4j circuit breaker
	 * @return the copy
	 */
	public CircuitState in(String current) {
		return new CircuitState(this.name, this.paused, this.since, this.reason, current, this.budget);
	}

}
