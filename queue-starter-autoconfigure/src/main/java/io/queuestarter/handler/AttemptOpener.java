package io.queuestarter.handler;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.Answers;
import io.queuestarter.delivery.Attempt;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.outage.Circuit;

/**
 * Starts the attempts of records that pass the gate. <em>Thread-safe.</em>
 *
 * @param answers receives the results
 * @param time the clock
 * @param timeout maximum duration of an attempt
 * @param gate decides whether a record starts
 */
public record AttemptOpener(Answers answers, TimeSource time, Duration timeout, Gate gate) {

	/**
	 * Starts an attempt. Circuit breakers and circuit keys are user code and may throw.
	 * @return the attempt, or {@code null} if the record waits or has ended
	 */
	@Nullable Attempt open(Delivery delivery, int slot) {
		try {
			Circuit circuit = this.gate.pass(delivery);
			return (circuit != null) ? delivery.start(this.answers, slot, this.time, this.timeout, circuit) : null;
		}
		catch (Throwable ex) {
			this.answers.notStarted(delivery, ex);
			return null;
		}
	}

}
