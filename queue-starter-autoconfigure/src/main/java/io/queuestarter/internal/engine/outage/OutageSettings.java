package io.queuestarter.internal.engine.outage;

import org.jspecify.annotations.Nullable;

/**
 * Circuit breaker settings of a queue.
 *
 * @param name name of the circuit breaker
 * @param keyHeader header with the circuit breaker key of a record, or {@code null} for
 * one common circuit breaker
 * @param pauses whether failures pause the queue
 */
public record OutageSettings(String name, @Nullable String keyHeader, boolean pauses) {

	/**
	 * Creates the settings of a queue that failures pause.
	 * @param name name of the circuit breaker
	 * @param keyHeader header with the key, or {@code null}
	 */
	public OutageSettings(String name, @Nullable String keyHeader) {
		this(name, keyHeader, true);
	}

}
