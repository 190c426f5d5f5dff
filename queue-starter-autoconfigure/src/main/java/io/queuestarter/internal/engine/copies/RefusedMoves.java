package io.queuestarter.internal.engine.copies;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * Lets records run from their own partition once they are due, after a side or schedule
 * topic has refused their copies or found them too large. <em>Only for the thread that
 * writes the copies.</em>
 */
final class RefusedMoves {

	private static final Duration INTERVAL = Duration.ofMillis(250);

	private final Set<PendingCopy> copies = new LinkedHashSet<>();

	private final TimeSource time;

	/** Time for which such a record then stays, so that it is not copied in a loop. */
	private final Duration stay;

	private final BiConsumer<Runnable, Duration> timer;

	RefusedMoves(TimeSource time, Duration stay, BiConsumer<Runnable, Duration> timer) {
		this.time = time;
		this.stay = stay;
		this.timer = timer;
	}

	/** Watches a refused copy, if its record may run on this instance. */
	void add(PendingCopy copy) {
		if (copy.mayRunHere() && this.copies.add(copy) && this.copies.size() == 1) {
			this.timer.accept(this::runDue, INTERVAL);
		}
	}

	private void runDue() {
		this.copies.removeIf(PendingCopy::isOver);
		if (!this.copies.isEmpty()) {
			this.timer.accept(this::runDue, INTERVAL);
		}
		// An ordered queue runs its records by due time and then by offset. So all are
		// compared with one reading of the clock.
		long nowMillis = this.time.now().toEpochMilli();
		this.copies.stream()
			.filter((copy) -> copy.delivery().state() == DeliveryState.COPY_FAILED && copy.isDue(this.time))
			.map((copy) -> new Due(copy, copy.scheduledMillis(this.time), copy.delivery().offset()))
			.filter((due) -> due.millis() <= nowMillis)
			.sorted(Comparator.comparingLong(Due::millis).thenComparingLong(Due::offset))
			.forEach((due) -> due.copy().runHereInstead(this.time.nanoTime() + this.stay.toNanos()));
	}

	private record Due(PendingCopy copy, long millis, long offset) {
	}

}
