package io.queuestarter.internal.engine.delivery.attempt;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntSupplier;

import org.jspecify.annotations.Nullable;

/**
 * What the attempts of a batch with several records have in common if they fail. Each
 * failure is handled by itself, and the first decides for the others. It knows no record,
 * so none waits for another. <em>Thread-safe.</em>
 */
public final class SharedCall {

	private final Map<@Nullable Duration, Long> dueNanos = new HashMap<>();

	private int numberInRow;

	/**
	 * The delay of a record, so that its retry is due together with those of the others.
	 * @param asked the delay that the handler has asked for; only records for which it is
	 * equal are due together
	 * @param own the delay that the record would have by itself
	 */
	public synchronized Duration delay(@Nullable Duration asked, Duration own, long nowNanos) {
		long due = this.dueNanos.computeIfAbsent(asked, (same) -> nowNanos + own.toNanos());
		return Duration.ofNanos(Math.max(0, due - nowNanos));
	}

	/**
	 * Its number among the batches that have failed in a row, from 1.
	 * @param next counts a batch; called once
	 */
	public synchronized int numberInRow(IntSupplier next) {
		if (this.numberInRow == 0) {
			this.numberInRow = next.getAsInt();
		}
		return this.numberInRow;
	}

}
