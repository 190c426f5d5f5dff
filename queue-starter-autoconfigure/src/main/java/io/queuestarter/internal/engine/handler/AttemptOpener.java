package io.queuestarter.internal.engine.handler;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * Starts the attempt of a record that has got a slot, unless the record must still wait,
 * for example because of a pause. <em>Thread-safe.</em>
 *
 * @param resultListener receives the results of the attempts
 * @param timeout returns the current timeout of an attempt
 * @param maxTimeout maximum duration of an attempt whose handler asks for more time
 * @param startCondition decides whether a record starts
 * @param onFirstAttempt gets the first attempt of each record, before its handler runs
 */
public record AttemptOpener(AttemptResultListener resultListener, TimeSource time, Supplier<Duration> timeout,
		Duration maxTimeout, StartCondition startCondition, Consumer<Attempt> onFirstAttempt) {

	private static final Logger LOGGER = LoggerFactory.getLogger(AttemptOpener.class);

	/**
	 * Starts an attempt. Circuit breakers and circuit keys are user code and may throw,
	 * so an exception is reported to the result listener.
	 * @return the attempt, or {@code null} if the record waits, has ended or failed to
	 * start
	 */
	@Nullable Attempt open(Delivery delivery, int slot) {
		try {
			Circuit circuit = this.startCondition.admit(delivery);
			boolean isFirst = !delivery.isBegun() && delivery.polled().history().attempts() == 0;
			Attempt attempt = (circuit != null)
					? delivery.start(this.resultListener, slot, this.time, this.timeout.get(), circuit) : null;
			if (attempt != null) {
				attempt.clock().setMaxTimeout(this.maxTimeout);
				attempt.setCallCondition(this.startCondition);
				if (isFirst) {
					report(attempt);
				}
			}
			return attempt;
		}
		catch (Throwable ex) {
			this.resultListener.notStarted(delivery, ex);
			return null;
		}
	}

	/** The attempt is open, so its handler must run even if a meter fails. */
	private void report(Attempt first) {
		try {
			this.onFirstAttempt.accept(first);
		}
		catch (Throwable ex) {
			LOGGER.debug("The wait of {} could not be measured", first, ex);
		}
	}

}
