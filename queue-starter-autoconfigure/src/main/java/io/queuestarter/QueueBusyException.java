package io.queuestarter;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Thrown by a handler if a service asks to slow down, for example with HTTP status 429.
 * The record is processed again after the delay, and the attempt does not count. The
 * queue processes fewer records at a time until the service keeps up.
 * <p>
 * With {@code dispatch.tenant-header}, no other record of the tenant starts during the
 * delay either. A delay of zero holds no other record, which suits a service that limits
 * only its concurrent calls.
 * <p>
 * If a service refuses a record for more than ten minutes, that counts as an outage.
 *
 * @since 0.1.0
 */
public class QueueBusyException extends QueueException {

	private static final long serialVersionUID = 1L;

	private final Duration delay;

	/**
	 * Reports a busy service.
	 * @param delay time after which the service accepts the record; the queue uses at
	 * least 100 ms and at most ten minutes
	 * @param cause the cause, or {@code null}
	 */
	public QueueBusyException(Duration delay, @Nullable Throwable cause) {
		super("Busy for " + delay, cause);
		this.delay = delay.isNegative() ? Duration.ZERO : delay;
	}

	/**
	 * Time after which the service accepts the record.
	 * @return the delay, never negative
	 */
	public final Duration getDelay() {
		return this.delay;
	}

}
