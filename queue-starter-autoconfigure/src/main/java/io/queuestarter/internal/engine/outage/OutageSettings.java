package io.queuestarter.internal.engine.outage;

import org.jspecify.annotations.Nullable;

/**
 * Circuit breaker settings of a queue.
 *
 * @param keyHeader header with the circuit key of a record, or {@code null} for one
 * common circuit breaker
 * @param tenantHeader header with the tenant of a record, or {@code null}
 * @param pauses whether failures can start an outage pause
 * @param writesLetters whether the queue has a dead-letter topic
 * @param readsLetters whether the queue runs a dead-letter listener. Its failing records
 * are retried without end, so a pause holds back only retries. Otherwise those records
 * would keep all later letters waiting.
 * @param pausesForKeys whether ten keys that fail in a row start a pause instead of a
 * dead letter
 * @param reportsAllSuccesses whether a breaker with our default configuration also gets
 * the successes that cannot change its state
 */
public record OutageSettings(String name, @Nullable String keyHeader, @Nullable String tenantHeader, boolean pauses,
		boolean writesLetters, boolean readsLetters, boolean pausesForKeys, boolean reportsAllSuccesses) {

	/**
	 * Creates the settings of an ordinary queue, with outage pauses and a dead-letter
	 * topic.
	 */
	public OutageSettings(String name, @Nullable String keyHeader) {
		this(name, keyHeader, null, true, true, false, false, false);
	}

	/** Returns a copy for a circuit breaker with another name. */
	public OutageSettings named(String newName) {
		return new OutageSettings(newName, this.keyHeader, this.tenantHeader, this.pauses, this.writesLetters,
				this.readsLetters, this.pausesForKeys, this.reportsAllSuccesses);
	}

}
