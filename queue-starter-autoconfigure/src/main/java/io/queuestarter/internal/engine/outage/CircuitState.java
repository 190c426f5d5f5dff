package io.queuestarter.internal.engine.outage;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * State of a circuit breaker.
 *
 * @param name name of the circuit breaker
 * @param paused whether its records are paused
 * @param since start of the pause, or {@code null}
 * @param reason last failure before the pause, or {@code null}
 */
public record CircuitState(String name, boolean paused, @Nullable Instant since, @Nullable String reason) {
}
