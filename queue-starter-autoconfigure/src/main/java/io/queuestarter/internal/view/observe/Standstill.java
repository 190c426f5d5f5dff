package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.Comparator;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.outage.FailedInARow;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The records that have failed or hang on one instance since its last success. If there
 * are several, their service is at fault, and none of them. An outage pause says that
 * too, but needs 50 failures, which take minutes if each call waits for a timeout.
 *
 * @param failed number of records that have failed
 * @param outages how many of them have met an outage or a timeout
 * @param hanging number of first attempts that have been running for seconds; 0 without
 * an outage or timeout, because nothing then suggests that they are not just slow
 * @param cause describes the last exception, or {@code null} if none has failed
 */
public record Standstill(int failed, int outages, int hanging, @Nullable String cause) {

	/** Records succeed, or none has been tried. */
	public static final Standstill NONE = new Standstill(0, 0, 0, null);

	/** Fewer records may be bad by chance. */
	private static final int SEVERAL = 3;

	/** For a shorter time, quick failures may just have overtaken the successes. */
	private static final Duration MIN_AGE = Duration.ofSeconds(5);

	/** Looks at a queue in which no record has succeeded for the given time. */
	static Standstill of(Queue queue, Duration withoutSuccess) {
		boolean standsStill = withoutSuccess.compareTo(MIN_AGE) >= 0;
		return queue.figures()
			.failedInARow()
			.stream()
			.filter((row) -> standsStill || row.age().compareTo(MIN_AGE) >= 0)
			.max(Comparator.comparingInt(FailedInARow::outages).thenComparingInt(FailedInARow::records))
			.map((row) -> new Standstill(row.records(), showsOutage(row) ? row.outages() : 0,
					(standsStill && row.outages() > 0) ? countHanging(queue) : 0, Errors.describe(row.lastError())))
			.orElse(NONE);
	}

	/** A busy service has answered, and asked for a delay. */
	private static boolean showsOutage(FailedInARow row) {
		return row.age().compareTo(MIN_AGE) >= 0 && !(row.lastError() instanceof QueueBusyException);
	}

	private static int countHanging(Queue queue) {
		long now = queue.time().nanoTime();
		return (int) queue.figures()
			.attempts()
			.stream()
			.filter((attempt) -> !attempt.delivery().hasEverFailed()
					&& attempt.clock().elapsedNanos(now) >= MIN_AGE.toNanos()
					&& attempt.circuit().pauseOfAll().hasNoSuccessSince(attempt.clock().startedNanos()))
			.count();
	}

	/** Whether the failures show that a service is down. */
	public boolean isOutage() {
		return this.outages >= SEVERAL;
	}

	/** Whether so many records are affected that none should be blamed. */
	public boolean affectsSeveral() {
		return this.failed + this.hanging >= SEVERAL;
	}

}
