package io.queuestarter.internal.engine.outage;

import org.jspecify.annotations.Nullable;

/**
 * Circuit breaker settings of a queue.
 *
 * @param name name of the circuit breaker
 * @param keyHeader header with the circuit breaker key of a record, or {@code null} for
 * one common circuit breaker
 * @param pauses whether failures pause the queue
 * @param writesLetters whether the queue has a dead-letter topic
 * @param readsLetters whether the queue runs a dead-letter listener. Its failing records
 * never leave, so a pause holds only their retries. Otherwise they would keep all later
 * letters waiting.
 */
public record OutageSettings(String name, @Nullable String keyHeader, boolean pauses, boolean writesLetters,
		boolean readsLetters) {

	/**
	 * Creates the settings of a queue that failures pause.
	 * @param name name of the circuit breaker
	 * @param keyHeader header with the key, or {@code null}
	 */
	public OutageSettings(String name, @Nullable String keyHeader) {
		this(name, keyHeader, true, true, false);
	}

	public OutageSettings with(String newName, boolean newPauses) {
		return new OutageSettings(newName, this.keyHeader, newPauses, this.writesLetters, this.readsLetters);
	}

}
